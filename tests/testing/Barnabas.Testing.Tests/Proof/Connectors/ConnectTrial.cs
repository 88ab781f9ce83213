using System.Diagnostics.CodeAnalysis;
using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;
using Barnabas.Testing.Tests.Proof.Operations;
using Barnabas.Testing.Worlds;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>
/// One seed of three distributed Connect workers. Operators manage misbehaving connectors through the REST API while workers and brokers fail. When the
/// operators have finished, the faults end, and the workers must converge and deliver all data. See <see cref="Invariant"/> for what is checked.
/// </summary>
internal sealed class ConnectTrial : Trial
{
    private const int EventsKept = 5000;
    private const long MaxStepsWithoutTime = 200_000;
    private static readonly TimeSpan PhaseLimit = TimeSpan.FromHours(1);

    private readonly TaskCompletionSource _faultsEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Dictionary<string, int> _coverage = [];
    private (long Now, long Steps) _lastTick;
    private Exception? _crash;

    internal ConnectTrial(int seed)
        : base(new World(seed, EventsKept))
    {
        Settings = new ConnectSettings(Random);
        World.LogEvent("settings", Settings.ToString());
        Cluster = new SimulatedCluster(World, Settings.Brokers, Settings.BrokerProperties());
        Workers = [.. Enumerable.Range(1, 3).Select(number => new SimulatedWorker(this, number))];
        Connectors = [.. Enumerable.Range(1, Random.Pick(1, 1, 1, 2, 2, 2, 3)).Select(NewConnector)];
        foreach (var connector in Connectors)
            World.LogEvent("settings", connector.ToString()!);

        ConnectorModel NewConnector(int number) => Random.Next(5) < 3 ? new SourceModel(this, $"source{number}") : new SinkModel(this, $"sink{number}");
    }

    internal override SimulatedCluster Cluster { get; }

    internal ConnectSettings Settings { get; }

    internal IReadOnlyList<SimulatedWorker> Workers { get; }

    internal IReadOnlyList<ConnectorModel> Connectors { get; }

    internal Task FaultsEnded => _faultsEnded.Task;

    internal long? FaultsEndedAt { get; private set; }

    /// <summary>The number of occurrences of each rare situation, for coverage checks.</summary>
    internal IReadOnlyDictionary<string, int> Coverage => _coverage;

    /// <summary>Whether any worker has been paused or isolated so far, including by a broker fault.</summary>
    internal bool WasDisturbed => Workers.Any(worker => worker.DisturbedUntil is not null);

    /// <summary>Whether a worker is paused or isolated, or has not had the time since then to notice that it lost its assignment.</summary>
    internal bool WasRecentlyDisturbed(SimulatedWorker worker) =>
        World.Now <= worker.DisturbedUntil + (Settings.SessionTimeout + (2 * Settings.GracefulTimeout)).Ticks;

    internal void Count(string situation) => _coverage[situation] = _coverage.GetValueOrDefault(situation) + 1;

    internal void Hold(Invariant invariant, bool isTrue, string otherwise)
    {
        if (!isTrue)
            Fail(invariant, otherwise);
    }

    [DoesNotReturn]
    internal void Fail(Invariant invariant, string description) => Hold(false, $"{invariant}: {description}");

    /// <summary>Runs work in a process. An exception fails the seed.</summary>
    internal void Run(SimulatedProcess process, Func<Task> work) =>
        _ = process.RunAsync(async () =>
        {
            try
            {
                await work();
            }
            catch (Exception error)
            {
                _crash ??= error;
            }
        });

    protected override void CheckInvariants()
    {
        if (_crash is not null)
            Hold(false, $"a process crashed: {_crash}");
        if (World.Now != _lastTick.Now)
            _lastTick = (World.Now, World.Steps);
        Hold(World.Steps - _lastTick.Steps < MaxStepsWithoutTime, "a loop runs without waiting");
    }

    protected override void RunScenario()
    {
        var admin = World.NewProcess("checker");
        Cluster.Begin(Connectors.ToDictionary(connector => connector.Topic, _ => Partitions), admin, Cluster.Network.Add(admin.Name));
        var convergence = new Convergence(this, new RestClient(this, admin));
        foreach (var worker in Workers)
            worker.Start();
        Complete(admin, convergence.AwaitHealthyWorkersAsync);
        var operators = RunFaults();
        Complete(admin, async () =>
        {
            await convergence.AwaitHealthyWorkersAsync();
            foreach (var (model, _) in Connectors.Zip(operators).Where(pair => pair.Second.MustReapply))
                await convergence.ApplyAsync(model, withConfig: true);
            await convergence.AwaitTargetStatesAsync();
            if (Settings.Compacts)
                await RestartAfterCompactionAsync(convergence, Client(admin));
            await DrainAsync(convergence, Client(admin));
        });
    }

    private List<ConnectorOperator> RunFaults()
    {
        List<ConnectorOperator> operators = [.. Connectors.Select(model => new ConnectorOperator(this, model))];
        List<Actor> actors = [.. operators, new HealthProbe(this), .. Connectors.OfType<SinkModel>().Select(sink => new SinkInput(this, sink))];
        foreach (var actor in actors)
            actor.Start();
        new InfrastructureFaults(this).ScheduleNext();
        Wait(() => operators.TrueForAll(actor => actor.Done.IsCompleted), PhaseLimit, "the operations");
        World.LogEvent("world", "faults end");
        (IsOver, FaultsEndedAt) = (true, World.Now);
        _faultsEnded.SetResult();
        WaitForActors(actors);
        Wait(() => Workers.All(worker => !(worker.DisturbedUntil > World.Now)), Recovery, "the end of the last fault");
        return operators;
    }

    private async Task RestartAfterCompactionAsync(Convergence convergence, ClientEnvironment environment)
    {
        await Task.Delay(TimeSpan.FromSeconds(2), environment.Time);
        if (await IsConfigTopicCompactedAsync(environment))
            Count("restart after compaction");
        foreach (var worker in Random.Shuffled(Workers).Take(Random.Next(1, Workers.Count + 1)))
            worker.StopGracefully(Random.UpToSeconds(0.5));
        await convergence.AwaitHealthyWorkersAsync();
        await convergence.AwaitTargetStatesAsync();
    }

    /// <summary>Runs every connector to the end of its input, and checks the output.</summary>
    private async Task DrainAsync(Convergence convergence, ClientEnvironment environment)
    {
        foreach (var model in Connectors.Where(model => model.Target != Target.Running))
        {
            var wasDeleted = model.Target == Target.Deleted;
            model.Target = Target.Running;
            await convergence.ApplyAsync(model, withConfig: wasDeleted);
        }
        await convergence.AwaitOffsetsAsync();
        await convergence.AwaitTargetStatesAsync();
        await convergence.AwaitHealthyWorkersAsync();
        foreach (var model in Connectors)
            await model.CheckOutputAsync(environment);
    }

    // Without transaction markers, only compaction leaves gaps in the offsets.
    private async Task<bool> IsConfigTopicCompactedAsync(ClientEnvironment environment)
    {
        var options = new ConsumerOptions
        {
            BootstrapServers = Cluster.BootstrapServers,
            AutoOffsetReset = OffsetReset.Earliest,
            EnableAutoCommit = false,
        };
        await using var consumer = new Consumer<string?, string?>(options, environment: environment);
        consumer.Assign([new TopicPartition(ConnectSettings.ConfigTopic, 0)]);
        var records = await consumer.PollAsync(TimeSpan.FromSeconds(1));
        return !Settings.HasTransactions && records.Index().Any(entry => entry.Item.Offset != entry.Index);
    }

    private void Complete(SimulatedProcess process, Func<Task> work)
    {
        var isDone = false;
        Run(process, async () =>
        {
            await work();
            isDone = true;
        });
        Wait(() => isDone, PhaseLimit, "the checks");
    }

    private sealed class SinkInput(Trial trial, SinkModel sink) : Actor(trial, $"{sink.Name}-input")
    {
        protected override Task RunAsync(SimulatedProcess process, ClientEnvironment environment) => sink.ProduceAsync(environment);
    }
}
