@tests/sim/flat_library.ld -Wl,--wrap=input_sleep -Wl,--wrap=sshsig_verify -Wl,--wrap=trust_save_to_library
-Wl,--wrap=select_wanted -Wl,--wrap=numbers_sort -Wl,--wrap=numbers_copy_sorted -Wl,--wrap=downloads_get_common_pool
-Wl,--wrap=downloads_serial_pool_new -Wl,--wrap=waits_add_rfcs -Wl,--wrap=neighbours_list_missed
-Wl,--wrap=copies_check -Wl,--wrap=queue_file_save -Wl,--wrap=library_is_away -Wl,--wrap=seeker_start_round
-Wl,--wrap=library_part_append -Wl,--wrap=library_part_open -Wl,--wrap=disk_flush -Wl,--wrap=hash_file
-Wl,--wrap=sock_connect -Wl,--wrap=select_offers -Wl,--wrap=companion_sync_download -Wl,--wrap=tunnels_add
