using Barnabas.Client;
using Barnabas.Client.Admin;
using Barnabas.Client.Consumer;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Connect.Converters;
using Barnabas.Connect.ErrorHandling;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Worker;
using Barnabas.Protocol;
using Barnabas.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Connect.Tests.Support;

/// <summary>Runs sink tasks against a simulated cluster, in virtual time. Topic <c>t</c> has two partitions, and topic <c>u</c> has one.</summary>
internal sealed class SinkRig(Simulation simulation, AdminClient admin) : ILossLedger
{
    public const string Group = "connect-c";
    public const string DeadLetterTopic = "dead";

    private readonly List<RecordingSink> _sinks = [];

    public static TopicPartition T0 { get; } = new("t", 0);

    public static TopicPartition T1 { get; } = new("t", 1);

    public static TopicPartition U0 { get; } = new("u", 0);

    public ClusterControl Cluster => simulation.Cluster;

    public AdminClient Admin => admin;

    public TimeProvider Time => simulation.Time;

    /// <summary>The losses that all tasks have reported.</summary>
    public LostRecords? Lost { get; private set; }

    private string[] Servers => simulation.BootstrapServers.Split(',');

    public static Task RunAsync(Func<SinkRig, Task> scenario, int nodes = 1)
    {
        var topics = new Dictionary<string, int>
        {
            ["t"] = 2,
            ["u"] = 1,
            [DeadLetterTopic] = 1,
        };
        return Simulation.RunAsync(
            1,
            new SimulationOptions
            {
                HasFaults = false,
                Nodes = nodes,
                Topics = topics,
            },
            async simulation =>
            {
                await using var admin = new AdminClient(new() { BootstrapServers = simulation.BootstrapServers.Split(',') }, simulation.Environment);
                var rig = new SinkRig(simulation, admin);
                await scenario(rig);
                foreach (var sink in rig._sinks)
                    await sink.StopWorkerAsync();
            }
        );
    }

    /// <summary>Starts a worker task for a sink. It commits every second unless the sink says otherwise.</summary>
    public RecordingSink Start(RecordingSink sink)
    {
        var id = new ConnectorTaskId("c", _sinks.Count);
        var lostPositions = new LostPositions();
        var options = sink.Consumer(
            new ConsumerOptions
            {
                BootstrapServers = Servers,
                GroupId = Group,
                EnableAutoCommit = false,
                AllowAutoCreateTopics = false,
                AutoOffsetReset = OffsetReset.Earliest,
                IsolationLevel = IsolationLevel.ReadCommitted,
            }
        );
        var errors = new ErrorOptions
        {
            RetryTimeout = default,
            RetryDelayMax = default,
            IsTolerant = sink.IsTolerant,
            IsLogged = false,
            LogsMessages = false,
        };
        var worker = WorkerConfig.Standalone(
            new Dictionary<string, string>
            {
                ["bootstrap.servers"] = simulation.BootstrapServers,
                ["key.converter"] = nameof(StringConverter),
                ["value.converter"] = nameof(StringConverter),
                ["offset.storage.file.filename"] = "unused",
            }
        );
        var setup = new SinkTaskSetup
        {
            TaskConfigs = sink.Configs,
            Pipeline = TaskPipeline.Create(sink.Configs, worker, new PluginCatalog()),
            Errors = errors,
            Tolerance = new ToleranceOperator(errors, Time, simulation.Random),
            Consumer = new(lostPositions.Observe(options), Deserializers.ByteArray, Deserializers.ByteArray, simulation.Environment),
            DeadLetters = new DeadLetterQueue(
                new NewTopic { Name = DeadLetterTopic },
                hasContext: false,
                id,
                NewProducer(),
                () => new AdminClient(new() { BootstrapServers = Servers }, simulation.Environment),
                NullLogger.Instance
            ),
            Topics = sink.Topics,
            TopicPattern = null,
            MaxPollInterval = options.MaxPollInterval,
            FlushInterval = sink.FlushInterval,
            AdaptsFlushInterval = sink.HasDefaultInterval,
            LostPositions = lostPositions,
            FlushTimeout = TimeSpan.FromSeconds(5),
        };
        sink.Worker = new WorkerSinkTask(id, sink.Buffers ? sink : new UnbufferedSink(sink), setup, sink, Time, NullLogger.Instance) { Losses = this };
        sink.Worker.Start(TargetState.Started);
        _sinks.Add(sink);
        return sink;
    }

    public async Task WriteAsync(TopicPartition partition, int count, string? value = "value")
    {
        await using var producer = NewProducer();
        var bytes = value is null ? null : System.Text.Encoding.UTF8.GetBytes(value);
        for (var i = 0; i < count; i++)
            await producer.ProduceAsync(new(partition.Topic, null, bytes) { Partition = partition.Partition });
    }

    /// <summary>Writes a record in a transaction that stays open.</summary>
    public async Task<Producer<string, string>> BeginTransactionAsync(TopicPartition partition)
    {
        var options = new ProducerOptions { BootstrapServers = Servers, TransactionalId = "writer" };
        var producer = new Producer<string, string>(options, Serializers.Utf8, Serializers.Utf8, simulation.Environment);
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new(partition.Topic, "key", "value") { Partition = partition.Partition });
        return producer;
    }

    Task ILossLedger.AddAsync(ConnectorTaskId task, LostRecords loss) => Task.FromResult(Lost = LostRecords.Sum(Lost, loss));

    Task ILossLedger.OnInputAsync(ConnectorTaskId task, string topic, Uuid topicId) => Task.CompletedTask;

    public async Task<OffsetAndMetadata?> CommittedAsync(TopicPartition partition)
    {
        await using var consumer = new Consumer<byte[]?, byte[]?>(
            new() { BootstrapServers = Servers, GroupId = Group },
            Deserializers.ByteArray,
            Deserializers.ByteArray,
            simulation.Environment
        );
        return (await consumer.CommittedAsync([partition]))[partition];
    }

    public async Task AwaitCommittedAsync(TopicPartition partition, long offset)
    {
        for (var i = 0; i < 60 && (await CommittedAsync(partition))?.Offset != offset; i++)
            await AdvanceAsync(seconds: 1);
        Assert.Equal(offset, (await CommittedAsync(partition))?.Offset);
    }

    public async Task<long> DeadLetterCountAsync()
    {
        var partition = new TopicPartition(DeadLetterTopic, 0);
        return (await admin.ListOffsetsAsync(new Dictionary<TopicPartition, OffsetSpec> { [partition] = OffsetSpec.Latest }))[partition].Value.Offset;
    }

    /// <summary>Waits for a condition, for less than the consumer's session timeout by default.</summary>
    public async Task UntilAsync(
        Func<bool> condition,
        int seconds = 30,
        [System.Runtime.CompilerServices.CallerArgumentExpression(nameof(condition))] string text = ""
    )
    {
        var isMet = await simulation.WaitUntilAsync(condition, TimeSpan.FromSeconds(seconds));
        Assert.True(isMet, $"Timed out waiting for {text}. {string.Join(" | ", _sinks)}");
    }

    public Task AdvanceAsync(int seconds) => Task.Delay(TimeSpan.FromSeconds(seconds), Time);

    private Producer<byte[]?, byte[]?> NewProducer() =>
        new(
            ProducerOptions.Parse(
                new Dictionary<string, string>
                {
                    ["bootstrap.servers"] = simulation.BootstrapServers,
                    ["delivery.timeout.ms"] = "2147483647",
                    ["max.block.ms"] = "2147483647",
                }
            ),
            Serializers.ByteArray,
            Serializers.ByteArray,
            simulation.Environment
        );

    private sealed class UnbufferedSink(SinkTask inner) : SinkTask
    {
        public override Task StartAsync(SinkTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken) =>
            inner.StartAsync(context, configs, cancellationToken);

        public override Task PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken) => inner.PutAsync(records, cancellationToken);
    }
}

/// <summary>A sink that buffers records until it is flushed, and records its calls and its status. Hooks run before the default behavior.</summary>
internal sealed class RecordingSink : SinkTask, ITaskListener
{
    public IReadOnlyList<string> Topics { get; init; } = ["t"];

    public IReadOnlyDictionary<string, string> Configs { get; init; } = new Dictionary<string, string>();

    public TimeSpan FlushInterval { get; init; } = TimeSpan.FromSeconds(1);

    public bool HasDefaultInterval { get; init; }

    public bool IsTolerant { get; init; } = true;

    /// <summary>If false, the worker runs a plugin that overrides only the start and the put.</summary>
    public bool Buffers { get; init; } = true;

    public Func<ConsumerOptions, ConsumerOptions> Consumer { get; init; } = options => options;

    /// <summary>Called with the name of each lifecycle method: start, open, put (if it has records), flush or close.</summary>
    public Func<RecordingSink, string, Task> On { get; set; } = (_, _) => Task.CompletedTask;

    /// <summary>Replaces the result of a pre-commit.</summary>
    public IReadOnlyDictionary<TopicPartition, long>? Durable { get; set; }

    public WorkerTask Worker { get; set; } = null!;

    public SinkTaskContext Context { get; private set; } = null!;

    public List<string> Calls { get; } = [];

    public IReadOnlyList<SinkRecord> LastBatch { get; private set; } = [];

    public List<SinkRecord> Buffered { get; } = [];

    public List<SinkRecord> Flushed { get; } = [];

    public List<string> ReportedTopics { get; } = [];

    public RunState? State { get; private set; }

    public Exception? Failure { get; private set; }

    public string WaitsFor { get; private set; } = "";

    public IEnumerable<long> FlushedOffsets(TopicPartition partition) =>
        Flushed.Where(record => new TopicPartition(record.OriginalTopic, record.OriginalPartition) == partition).Select(record => record.Offset);

    public Task StopWorkerAsync() => Worker.StopAsync(TimeSpan.FromSeconds(5));

    public override Task StartAsync(SinkTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        Context = context;
        return CallAsync("start", []);
    }

    public override Task OpenAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken) => CallAsync("open", partitions);

    public override async Task PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        if (records.Count == 0)
            return;
        LastBatch = records;
        await CallAsync("put", []);
        Buffered.AddRange(records);
    }

    public override async Task<IReadOnlyDictionary<TopicPartition, long>> PreCommitAsync(
        IReadOnlyDictionary<TopicPartition, long> offsets,
        CancellationToken cancellationToken
    )
    {
        // A failed flush loses the buffer.
        List<SinkRecord> records = [.. Buffered];
        Buffered.Clear();
        await CallAsync("flush", offsets.Keys);
        Flushed.AddRange(records);
        return Durable ?? offsets;
    }

    public override Task CloseAsync(IReadOnlyCollection<TopicPartition> partitions) => CallAsync("close", partitions);

    public override Task StopAsync() => CallAsync("stop", []);

    public void OnState(ConnectorTaskId task, RunState state, Exception? error, Waiting? waiting) =>
        (State, Failure, WaitsFor) = (state, error, waiting?.Reason ?? "");

    public void OnTopic(ConnectorTaskId task, string topic) => ReportedTopics.Add(topic);

    public override string ToString() => $"{State} {WaitsFor} {Failure} after {string.Join(", ", Calls.TakeLast(8))}";

    private Task CallAsync(string method, IEnumerable<TopicPartition> partitions)
    {
        Calls.Add(string.Join(' ', partitions.Select(partition => partition.ToString()).Order(StringComparer.Ordinal).Prepend(method)));
        return On(this, method);
    }
}
