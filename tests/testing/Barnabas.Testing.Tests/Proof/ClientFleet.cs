using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof;

/// <summary>
/// A group of client processes that share a workload. They randomly join, leave, pause and crash during the trial. Afterwards all of them run until they are
/// stopped.
/// </summary>
internal sealed class ClientFleet
{
    private static readonly string[][] Strategies =
    [
        ["range"],
        ["roundrobin"],
        ["sticky"],
        ["cooperative-sticky"],
        ["range", "cooperative-sticky"],
    ];
    private static readonly TimeSpan MaxFaultInterval = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(8);

    private readonly Trial _trial;
    private readonly Func<Worker, ClientEnvironment, Task> _work;
    private readonly List<Worker> _hands;

    /// <param name="trial">The trial that the processes belong to.</param>
    /// <param name="name">The prefix of the process names.</param>
    /// <param name="count">The maximum number of processes.</param>
    /// <param name="work">The workload of each process, which runs until <see cref="Worker.ShouldStop"/>.</param>
    internal ClientFleet(Trial trial, string name, int count, Func<Worker, ClientEnvironment, Task> work)
    {
        _trial = trial;
        _work = work;
        _hands = [.. Enumerable.Range(1, count).Select(number => new Worker(trial, $"{name} {number}"))];
    }

    /// <summary>Common options for group members, with timeouts that detect failures within seconds.</summary>
    internal static ConsumerOptions Member(Trial trial, string group) =>
        new()
        {
            BootstrapServers = trial.Cluster.BootstrapServers,
            GroupId = group,
            AutoOffsetReset = OffsetReset.Earliest,
            MaxPollRecords = trial.Random.Next(1, 50),
            MaxPollInterval = TimeSpan.FromSeconds(10),
            RequestTimeout = TimeSpan.FromSeconds(2),
            ApiTimeout = TimeSpan.FromSeconds(10),
        };

    /// <summary>Like <see cref="Member"/>, with a random consumer group protocol and assignor.</summary>
    internal static ConsumerOptions Consumer(Trial trial, string group) =>
        Member(trial, group) with
        {
            GroupProtocol = (GroupProtocol)trial.Random.Next(2),
            AssignmentStrategies = Strategies[trial.Random.Next(Strategies.Length)],
            SessionTimeout = TimeSpan.FromSeconds(3),
            HeartbeatInterval = TimeSpan.FromSeconds(0.5),
        };

    /// <summary>Runs the processes with client faults until the trial ends, and leaves them running. Returns when the cluster has recovered.</summary>
    internal async Task RunAsync(SimulatedProcess owner)
    {
        _hands[0].Start(_work);
        while (!_trial.IsOver)
        {
            await Task.Delay(MaxFaultInterval * _trial.Random.NextDouble(), owner.Time);
            var hand = _hands[_trial.Random.Next(_hands.Count)];
            if (hand.IsStopped)
                hand.Start(_work);
            else
                InjectFault(hand);
        }
        foreach (var hand in _hands)
        {
            hand.Resume();
            if (hand is { ShouldStop: true, IsStopped: false })
                await hand.Done;
            if (hand.IsStopped)
                hand.Start(_work);
        }
        while (!_trial.IsInSync)
            await Task.Delay(MaxFaultInterval / 8, owner.Time);
    }

    /// <summary>Stops all processes gracefully.</summary>
    internal Task FinishAsync()
    {
        foreach (var hand in _hands)
            hand.ShouldStop = true;
        return Task.WhenAll(_hands.Select(hand => hand.Done));
    }

    private void InjectFault(Worker hand)
    {
        switch (_trial.Random.Next(5))
        {
            case 0:
                hand.Kill();
                break;
            case 1:
                hand.Hang();
                _trial.World.After(LongestPause * _trial.Random.NextDouble(), hand.Resume);
                break;
            case 2:
                hand.ShouldStop = true;
                break;
        }
    }

    /// <summary>One member of the group, across restarts of its process.</summary>
    internal sealed class Worker(Trial trial, string name)
    {
        private SimulatedProcess? _process;

        internal string Name => name;

        /// <summary>Whether the workload should stop.</summary>
        internal bool ShouldStop { get; set; }

        internal Task Done { get; private set; } = Task.CompletedTask;

        internal bool IsStopped => _process is null || _process.IsDead || Done.IsCompleted;

        internal SimulatedProcess Process => _process!;

        /// <summary>The start and end of the last pause. After it, the process may act on stale state.</summary>
        internal (long From, long Until) Pause { get; private set; }

        internal void Start(Func<Worker, ClientEnvironment, Task> work)
        {
            trial.Hold(!Done.IsFaulted, $"{name} failed: {Done.Exception?.InnerException}");
            ShouldStop = false;
            var process = _process = trial.World.NewProcess(name);
            Done = process.RunAsync(() => work(this, trial.Client(process)));
        }

        internal void Kill()
        {
            trial.World.LogEvent(name, "is killed");
            Process.Kill();
            trial.Cluster.Network.Find(name)?.EndProcess();
        }

        internal void Hang()
        {
            // A second pause only continues the first, whose start must be kept.
            if (Process.IsPaused)
                return;
            trial.World.LogEvent(name, "hangs");
            Pause = (trial.World.Now, trial.World.Now);
            Process.Pause();
        }

        internal void Resume()
        {
            if (_process is not { IsPaused: true, IsDead: false } process)
                return;
            trial.World.LogEvent(name, "resumes");
            Pause = Pause with { Until = trial.World.Now };
            process.Resume();
        }
    }
}
