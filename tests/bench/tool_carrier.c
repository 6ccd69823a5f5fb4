/*
 * Carries IP packets between tun devices, over simulated links. line.py runs it. It has one thread.
 *
 * It reads one order a line from its input, and ends when the input ends. Hosts and links are
 * numbered from 0, in the order in which they were added.
 *
 *   host FD                      adds an inherited tun device; host n has the address 10.9.0.(n + 1)
 *   link MBIT DELAY_MS QUEUE_MS  adds a link, which sends in order of arrival; MBIT may be inf
 *   fair-stations LINK           lets a link without delay serve the stations in turn, as Wi-Fi may
 *   fair-flows LINK              lets a link without delay serve the TCP flows in turn
 *   station HOST                 says that the first fair link from this host leads to its access point
 *   way FROM TO LINK...          names the links between two hosts; without a way, packets are dropped
 *   loss SHARE                   drops that share of all packets at random
 *   report                       prints the figures since the last report: the bytes that the hosts have
 *                                put on their links, the seconds for which the busiest link has sent,
 *                                and the share of the time in which this program was late
 */
#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/minmax.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define HOSTS_MAX 254
#define LINKS_MAX 1024
#define HOPS_MAX 6
#define NUMBERS_MAX (2 + HOPS_MAX)
#define PACKET_BYTES_MAX 1500
#define QUEUE_PACKETS_MIN 12   /* on a slow link, a queue of QUEUE_MS would be too short for TCP */
#define DESTINATION_AT 16      /* in the header of IPv4 */
#define PORTS_AT 20            /* both ports of TCP, behind a header of IPv4 without options */
#define FAIR_QUEUE_BYTES 24000 /* for each station or flow in each direction; replaces QUEUE_MS */
#define LATE_MS 10

enum fairness { FAIR_NONE, FAIR_STATIONS, FAIR_FLOWS };

struct way {
    size_t hops;
    struct link *link[HOPS_MAX];
};

struct packet {
    struct packet *next;
    const struct way *way;
    size_t hops_done, size;
    int from_fd, to_fd;
    bool is_uplink; /* the packet is on its way from a station to the access point */
    size_t turn;    /* a fair link sends the packet with the lowest turn first */
    double due_ms;  /* when it reaches the next link, or the host */
    unsigned char bytes[PACKET_BYTES_MAX];
};

struct link {
    double ms_per_byte, delay_ms, queue_ms;
    double free_at_ms, busy_ms;
    struct packet *first, *last; /* in the queue or under way, in the order in which they are due */
    enum fairness fairness;
    struct packet *waiting; /* the queues of a fair link, as one list that is sorted by turn */
    size_t turn;            /* of the packet that was last taken from `waiting` */
};

static struct pollfd watched[1 + HOSTS_MAX] = {{.fd = STDIN_FILENO, .events = POLLIN}};
static struct pollfd *const hosts = watched + 1;
static struct link links[LINKS_MAX];
static struct way ways[HOSTS_MAX][HOSTS_MAX];
static bool is_station[HOSTS_MAX];
static size_t host_count, link_count;
static double loss;
static unsigned short chance[3] = {1, 2, 3};

/* Since the last report. The carrier is active while a packet is under way. */
static size_t carried_bytes;
static double active_ms, late_ms;

static void require(bool is_met, const char *complaint)
{
    if (is_met)
        return;
    (void)fprintf(stderr, "tool_carrier: %s\n", complaint);
    exit(1);
}

static double now_ms(void)
{
    return (double)clock_mono_us() / CLOCK_US_PER_MS;
}

/* Takes the packet, and sends it as soon as the link is free. */
static void transmit(struct link *link, struct packet *packet)
{
    const double sending_ms = (double)packet->size * link->ms_per_byte;

    link->free_at_ms = DI_MAX(link->free_at_ms, packet->due_ms) + sending_ms;
    link->busy_ms += sending_ms;

    packet->due_ms = link->free_at_ms + link->delay_ms;
    packet->next = NULL;
    if (link->first == NULL)
        link->first = packet;
    else
        link->last->next = packet;
    link->last = packet;
}

static bool is_same_queue(const struct link *link, const struct packet *a, const struct packet *b)
{
    if (a->is_uplink != b->is_uplink)
        return false;
    if (link->fairness == FAIR_FLOWS)
        return a->way == b->way && memcmp(a->bytes + PORTS_AT, b->bytes + PORTS_AT, 4) == 0;
    if (a->is_uplink)
        return a->from_fd == b->from_fd;
    return a->to_fd == b->to_fd;
}

/*
 * Takes the packet, and lets it wait for a busy fair link. Returns false if its queue is full.
 * This is self-clocked fair queueing: turns count bytes, so each queue gets the same rate.
 */
static bool enqueue_fairly(struct link *link, struct packet *packet)
{
    struct packet **place = &link->waiting;
    size_t queued_bytes = 0;

    packet->turn = link->turn + packet->size;
    for (const struct packet *other = link->waiting; other != NULL; other = other->next) {
        if (is_same_queue(link, packet, other)) {
            queued_bytes += other->size;
            packet->turn = other->turn + packet->size;
        }
    }
    if (queued_bytes > FAIR_QUEUE_BYTES) {
        free(packet);
        return false;
    }
    while (*place != NULL && (*place)->turn <= packet->turn)
        place = &(*place)->next;
    packet->next = *place;
    *place = packet;
    return true;
}

static void transmit_next_waiting(struct link *link)
{
    struct packet *packet = link->waiting;

    if (packet == NULL)
        return;
    link->waiting = packet->next;
    link->turn = packet->turn;
    transmit(link, packet);
}

/* Takes the packet, and puts it on its next link. Returns false if the queue is full. */
static bool enqueue(struct packet *packet)
{
    struct link *link = packet->way->link[packet->hops_done++];
    const double wait_ms = link->free_at_ms - packet->due_ms;

    if (link->fairness != FAIR_NONE && link->first != NULL)
        return enqueue_fairly(link, packet);
    if (wait_ms > link->queue_ms &&
        wait_ms > QUEUE_PACKETS_MIN * PACKET_BYTES_MAX * link->ms_per_byte) {
        free(packet);
        return false;
    }
    transmit(link, packet);
    return true;
}

/* Fills in the packet's way. Returns false if it has none. */
static bool route(struct packet *packet, size_t from)
{
    static const unsigned char subnet[] = {10, 9, 0};
    const unsigned char *address = packet->bytes + DESTINATION_AT;

    if (packet->size < DESTINATION_AT + 4 || packet->bytes[0] >> 4 != 4)
        return false;
    if (memcmp(address, subnet, sizeof subnet) != 0 || address[3] == 0 || address[3] > host_count)
        return false;
    packet->way = &ways[from][address[3] - 1];
    packet->to_fd = hosts[address[3] - 1].fd;
    return packet->way->hops > 0;
}

static void take_packets(size_t from, double at_ms)
{
    struct packet got = {.from_fd = hosts[from].fd, .is_uplink = is_station[from], .due_ms = at_ms};
    ssize_t size;

    while ((size = read(hosts[from].fd, got.bytes, sizeof got.bytes)) > 0) {
        got.size = (size_t)size;
        if (!route(&got, from) || erand48(chance) < loss)
            continue;
        struct packet *packet = malloc(sizeof *packet);
        require(packet != NULL, "out of memory");
        *packet = got;
        if (enqueue(packet))
            carried_bytes += got.size;
    }
}

/* Returns the link whose first packet is due next, or NULL. */
static struct link *next_due(void)
{
    struct link *next = NULL;

    for (struct link *link = links; link < links + link_count; link++)
        if (link->first != NULL && (next == NULL || link->first->due_ms < next->first->due_ms))
            next = link;
    return next;
}

/*
 * Moves on each packet that is due. Returns the timeout for poll. Packets keep their exact times
 * from link to link, so only the delivery to a host is up to a millisecond late.
 */
static int move_packets(double until_ms)
{
    struct link *link;

    while ((link = next_due()) != NULL) {
        struct packet *packet = link->first;
        if (packet->due_ms > until_ms)
            return (int)(packet->due_ms - until_ms) + 1;
        link->first = packet->next;
        if (link->fairness != FAIR_NONE) {
            packet->is_uplink = false;
            transmit_next_waiting(link);
        }
        if (packet->hops_done < packet->way->hops) {
            enqueue(packet);
        } else {
            require(write(packet->to_fd, packet->bytes, packet->size) > 0, "a host is gone");
            free(packet);
        }
    }
    return -1;
}

static void report(void)
{
    double busiest_ms = 0;

    for (struct link *link = links; link < links + link_count; link++) {
        if (link->busy_ms > busiest_ms)
            busiest_ms = link->busy_ms;
        link->busy_ms = 0;
    }
    printf("%zu %f %f\n", carried_bytes, busiest_ms / 1000, late_ms / (active_ms + 1));
    (void)fflush(stdout);
    carried_bytes = 0;
    active_ms = 0;
    late_ms = 0;
}

static size_t index_below(double number, size_t count)
{
    require(number >= 0 && number < (double)count, "no such host or link");
    return (size_t)number;
}

static void add_way(const double *numbers, size_t count)
{
    const size_t from = index_below(numbers[0], host_count);
    struct way *way = &ways[from][index_below(numbers[1], host_count)];

    way->hops = count - 2;
    for (size_t i = 0; i < way->hops; i++)
        way->link[i] = &links[index_below(numbers[2 + i], link_count)];
}

static void obey(char *order)
{
    const char *verb = strtok(order, " \n");
    double numbers[NUMBERS_MAX];
    size_t count = 0;

    require(verb != NULL, "an empty order");
    for (const char *word = strtok(NULL, " \n"); word != NULL; word = strtok(NULL, " \n")) {
        require(count < NUMBERS_MAX, "too many numbers");
        numbers[count++] = strtod(word, NULL);
    }

    if (strcmp(verb, "host") == 0 && count == 1) {
        require(host_count < HOSTS_MAX, "too many hosts");
        hosts[host_count++] = (struct pollfd){.fd = (int)numbers[0], .events = POLLIN};
    } else if (strcmp(verb, "link") == 0 && count == 3 && numbers[0] > 0) {
        require(link_count < LINKS_MAX, "too many links");
        links[link_count++] = (struct link){
            .ms_per_byte = 0.008 / numbers[0], .delay_ms = numbers[1], .queue_ms = numbers[2]};
    } else if (strcmp(verb, "fair-stations") == 0 && count == 1) {
        links[index_below(numbers[0], link_count)].fairness = FAIR_STATIONS;
    } else if (strcmp(verb, "fair-flows") == 0 && count == 1) {
        links[index_below(numbers[0], link_count)].fairness = FAIR_FLOWS;
    } else if (strcmp(verb, "station") == 0 && count == 1) {
        is_station[index_below(numbers[0], host_count)] = true;
    } else if (strcmp(verb, "way") == 0 && count > 2) {
        add_way(numbers, count);
    } else if (strcmp(verb, "loss") == 0 && count == 1) {
        loss = numbers[0];
    } else {
        require(strcmp(verb, "report") == 0, "a wrong order");
        report();
    }
}

int main(void)
{
    char order[256];
    double before_ms = 0;
    int timeout_ms = -1;

    /* poll would not see an order that waits in a buffer. */
    (void)setvbuf(stdin, NULL, _IONBF, 0);
    for (;;) {
        require(poll(watched, (nfds_t)(1 + host_count), timeout_ms) >= 0, "poll fails");
        const double woke_ms = now_ms();
        if (timeout_ms >= 0) {
            const double passed_ms = woke_ms - before_ms;
            active_ms += passed_ms;
            if (passed_ms > timeout_ms + LATE_MS)
                late_ms += passed_ms - timeout_ms;
        }
        before_ms = woke_ms;

        /* What was due earlier goes first, since it may share a link with the new packets. */
        move_packets(woke_ms);
        for (size_t host = 0; host < host_count; host++)
            if (hosts[host].revents != 0)
                take_packets(host, woke_ms);
        timeout_ms = move_packets(woke_ms);

        if (watched[0].revents != 0) {
            if (fgets(order, sizeof order, stdin) == NULL)
                return 0;
            obey(order);
        }
    }
}
