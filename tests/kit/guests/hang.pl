# hang.pl PID: holds all threads of a process and of its descendants in a ptrace stop, until they or this program end.
use strict;
use warnings;
use IO::Socket;
use POSIX ();

use constant { SEIZE => 0x4206, INTERRUPT => 0x4207, ALL_THREADS => 0x40000000 };
my $ptrace = { x86_64 => 101, aarch64 => 117 }->{ (POSIX::uname())[4] } // die "unknown processor\n";

hold($ARGV[0]) or die "can't trace $ARGV[0]: $!\n";
# Children are listed once their parents can start no more.
my @parents = @ARGV;
@parents = grep { hold($_) } split ' ', qx(pgrep -P @{[join ',', @parents]}) while @parents;
IO::Socket::UNIX->new(Type => SOCK_DGRAM, Peer => $ENV{NOTIFY_SOCKET})->send('READY=1');
# The parent of a killed process learns of its end only after the tracer.
1 while waitpid(-1, ALL_THREADS) > 0;

# Returns whether the process is held.
sub hold {
  my ($pid) = @_;
  my %held;
  while (my @threads = grep { !exists $held{$_} } map { /(\d+)$/ } glob "/proc/$pid/task/*") {
    for my $thread (@threads) {
      $held{$thread} = !grep { syscall($ptrace, $_, 0 + $thread, 0, 0) } SEIZE, INTERRUPT;
      waitpid $thread, ALL_THREADS if $held{$thread};
    }
  }
  return $held{$pid};
}
