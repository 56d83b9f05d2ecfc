#!/usr/bin/perl
# daemon GROUP ROLE [OPTION...]: the program of every service shape. It records twenty times a second that it acts,
# writes a log line every second, and answers HTTP requests with the name of its server.
use strict;
use warnings;
use Getopt::Long;
use IO::Select;
use IO::Socket;
use POSIX ();
use Time::HiRes qw(time sleep);

GetOptions(
  \my %option,
  'port=i',       # listens on this port
  'socket',       # gets its listening socket from systemd
  'notify',       # tells systemd when it is ready
  'fork',         # goes into the background, with a log file of its own
  'keep-output',  # after --fork, still logs to the output that it inherited
  'start=f',      # needs this many seconds before it listens
  'stop=f',       # acts for this many seconds after SIGTERM
  'run=f',        # exits by itself after this many seconds
  'status=i',     # has this exit status when it exits by itself
  'replay=f',     # after SIGUSR1, replays its log for this many seconds, and serves nobody meanwhile
) or exit 2;
my ($group, $role) = @ARGV;
my $server = (POSIX::uname())[1];
umask 0;

my $pid = $option{fork} ? fork : $$;
if ($pid && $role eq 'app') {
  unlink "/run/shape/$group.pid";
  open my $file, '>', "/run/shape/$group.pid" or die "no PID file: $!";
  print $file "$pid\n";
}
if ($option{fork}) {
  exit if $pid;
  POSIX::setsid();
  open STDIN, '<', '/dev/null';
  unless ($option{'keep-output'}) {
    open STDOUT, '>>', "/var/lib/shape/$group.log";
    open STDERR, '>&', \*STDOUT;
  }
}
$0 = "shape $group $role";
$| = 1;

die "this server's settings are broken\n" if -e "/var/lib/shape/$group.broken";
if (unlink "/var/lib/shape/$group.dies") {
  sleep 0.3;
  die "a mistake in the settings\n";
}

my $opens = time + ($option{start} // 0);
my $ends = time + ($option{run} // 1e9);
my $replays = 0;
my $phase = 'working';
$SIG{TERM} = sub { $phase = 'stopping'; my $at = time + ($option{stop} // 0); $ends = $at if $at < $ends };
$SIG{USR1} = sub { $replays = time + $option{replay} };

open my $acts, '>>', '/host/acts' or die "no record of acts: $!";
my $run = sprintf '%d-%04x', $$, rand 0x10000;
my ($listener, $is_open, $logged, $acted) = (undef, 0, 0, 0);
# The listener, and the clients whose request has yet to come.
my $sockets = IO::Select->new;
while ((my $now = time) < $ends) {
  record($acted = $now, $phase);
  if ($now > $logged + 1) {
    print "$role is working\n";
    $logged = $now;
  }
  if (!$is_open && $now >= $opens) {
    $is_open = 1;
    $listener = listener();
    $sockets->add($listener) if $listener;
    IO::Socket::UNIX->new(Type => SOCK_DGRAM, Peer => $ENV{NOTIFY_SOCKET})->send('READY=1') if $option{notify};
  }
  replay() if $now < $replays;
  sleep 0.05 unless $listener;
  for my $socket ($listener ? $sockets->can_read(0.05) : ()) {
    if ($socket == $listener) { $sockets->add($listener->accept // ()) }
    else { answer($socket, $now >= $replays) }
  }
}
# An exit is no action, so it repeats the time of the last one.
record($acted, 'done') if $acted;
exit($phase eq 'working' ? $option{status} // 0 : 0);

sub record {
  my ($at, $state) = @_;
  syswrite $acts, sprintf "%s %s %s %s %.0f %s\n", $group, $role, $server, $run, 1000 * $at, $state;
}

sub listener {
  return IO::Socket::INET->new_from_fd(3, 'r+') if $option{socket};
  return undef unless $option{port};
  return IO::Socket::INET->new(LocalPort => $option{port}, Listen => 128, ReuseAddr => 1) // die "can't listen: $!";
}

# Writes 2 MB a second.
sub replay {
  open my $log, '>', "/var/lib/shape/$group.wal" or die "no log to replay: $!";
  print $log 'x' x 100_000;
}

sub answer {
  my ($client, $is_ready) = @_;
  local $SIG{PIPE} = 'IGNORE';
  $sockets->remove($client);
  return unless sysread $client, my $request, 4096;
  my $status = $is_ready ? '200 OK' : '503 Recovering';
  syswrite $client, "HTTP/1.0 $status\r\nContent-Length: 3\r\n\r\n$server\n";
}
