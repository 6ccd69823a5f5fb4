@tests/sim/world.ld @tests/sim/times.ld -Wl,-u,__wrap_fopen
-Wl,--wrap=hidden_dir_replace_with_backup -Wl,-u,__wrap_hidden_dir_replace_with_backup
