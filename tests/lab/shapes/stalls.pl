#!/usr/bin/perl
# stalls CONDITION COMMAND...: runs daemon.pl in this process. After SIGUSR2 it serves nobody, in one of these conditions:
#   busy     for 20 s, it tells its check that it has too many clients, in the protocol of PostgreSQL
#   working  for 20 s, it answers nothing, but writes 2 MB a second
#   hung     it only logs, and never gets to act on SIGTERM
use strict;
use warnings;
use Socket qw(MSG_NOSIGNAL MSG_PEEK SHUT_WR);
use Time::HiRes qw(time sleep);

my ($condition, $program) = splice @ARGV, 0, 2;
my $until = 0;

$SIG{USR2} = sub {
  $until = time + 20;
  while ($condition eq 'hung') {
    print "waiting for a lock\n";
    sleep 0.2;
  }
  while ($condition eq 'working' && time < $until) {
    record(time, 'working');
    replay();
    sleep 0.05;
  }
};

sub add_handshake {
  my $answer = \&answer;
  no warnings 'redefine';
  *answer = sub {
    my ($client) = @_;
    recv $client, my $first, 1, MSG_PEEK;
    my ($is_check, $is_full) = (($first // '') eq "\0", time < $until);
    my ($type, $body) = $is_full ? ('E', "SFATAL\0C53300\0Mtoo many clients\0\0") : ('R', pack 'N', 3);
    send $client, $type . pack('N', 4 + length $body) . $body, MSG_NOSIGNAL if $is_check;
    # The daemon's own answer then reaches nobody.
    shutdown $client, SHUT_WR if $is_check || $is_full;
    $answer->(@_);
  };
}

open my $file, '<', $program or die "no daemon: $!";
my $source = do { local $/; <$file> };
# The daemon's functions exist only once it is compiled, and it never returns.
eval "add_handshake() if \$condition eq 'busy';\n$source";
die $@;
