/* The arrangements of the experiment, for every number of peers. */
#include "../../support/test.h"

#include <string.h>

#include "../../../src/experiment/task_plan.h"

TEST(the_best_case_is_a_permutation_in_every_round)
{
    for (size_t peers = 2; peers <= EXPERIMENT_PEERS_MAX; peers++) {
        assert_int_equal(task_plan_round_count(EXPERIMENT_BEST, peers), peers - 1);
        for (size_t round = 0; round + 1 < peers; round++) {
            bool serves[EXPERIMENT_PEERS_MAX] = {false};

            for (size_t i = 0; i < peers; i++) {
                struct task_plan_download get;

                assert_true(task_plan_get_download(EXPERIMENT_BEST, round, i, peers, &get));
                assert_int_not_equal(get.holder, i);
                assert_int_equal(get.only_group, get.holder);
                assert_false(serves[get.holder]);
                serves[get.holder] = true;
            }
        }
    }
}

TEST(every_arrangement_brings_every_group_once)
{
    for (size_t peers = 2; peers <= EXPERIMENT_PEERS_MAX; peers++) {
        for (enum experiment_task t = EXPERIMENT_BEST; t <= EXPERIMENT_WORST; t++) {
            for (size_t i = 0; i < peers; i++) {
                unsigned got[EXPERIMENT_PEERS_MAX] = {0};

                for (size_t round = 0; round < task_plan_round_count(t, peers); round++) {
                    struct task_plan_download get;

                    if (task_plan_get_download(t, round, i, peers, &get))
                        got[get.only_group]++;
                }
                for (size_t group = 0; group < peers; group++)
                    assert_int_equal(got[group], group == i ? 0 : 1);
            }
        }
    }
}

TEST(in_the_worst_case_all_ask_the_same)
{
    struct task_plan_download get;

    for (size_t round = 0; round < 6; round++) {
        for (size_t i = 0; i < 6; i++) {
            assert_int_equal(task_plan_get_download(EXPERIMENT_WORST, round, i, 6, &get),
                             i != round);
            assert_int_equal(get.holder, round);
        }
    }
}

TEST(one_holder_has_all_in_the_other_tasks)
{
    static const enum experiment_task tasks[] = {EXPERIMENT_CENTRALISED, EXPERIMENT_SWARM};
    struct task_plan_download get;

    for (size_t k = 0; k < 2; k++) {
        assert_int_equal(task_plan_share(tasks[k], 0, 6, 10).count, 60);
        assert_int_equal(task_plan_share(tasks[k], 1, 6, 10).count, 0);
        assert_int_equal(task_plan_round_count(tasks[k], 6), 1);
        assert_false(task_plan_get_download(tasks[k], 0, 0, 6, &get));
        assert_true(task_plan_get_download(tasks[k], 0, 5, 6, &get));
        assert_true(get.only_group == TASK_PLAN_ALL_BUT_OWN);
        assert_true(get.holder == (k == 0 ? 0 : TASK_PLAN_ANYONE));
    }
    assert_int_equal(task_plan_share(EXPERIMENT_BEST, 5, 6, 10).first, 50);
    assert_int_equal(task_plan_share(EXPERIMENT_WORST, 0, 6, 10).count, 10);
}
