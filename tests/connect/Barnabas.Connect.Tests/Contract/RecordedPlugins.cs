using Barnabas.Connect.Config;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol;
using Configs = System.Collections.Generic.IReadOnlyDictionary<string, string>;
using SourceMap = System.Collections.Generic.IReadOnlyDictionary<string, object?>;

namespace Barnabas.Connect.Tests.Contract;

/// <summary>Copies <see cref="CallRecorder.Items"/> to Kafka. Every record of a poll has the offset of the poll's end.</summary>
internal sealed class RecordedSource(CallRecorder recorder) : SourceConnector
{
    public static readonly Dictionary<string, object?> Partition = new() { ["queue"] = "items" };

    private readonly RecordedInstance _instance = recorder.NewInstance("Connector");

    public override string Version => "1";

    public override ConfigDef Config => new();

    public override ConnectTask NewTask() => _instance.Call("NewTask", new RecordedTask(recorder));

    public override Task StartAsync(ConnectorContext context, Configs configs, CancellationToken cancellationToken) =>
        _instance.CallAsync("StartAsync", context, cancellationToken);

    public override IReadOnlyList<Configs> TaskConfigs(int maxTasks) => _instance.Call<Configs[]>("TaskConfigs", [new Dictionary<string, string>()]);

    public override Task StopAsync() => _instance.CallAsync("StopAsync", null, CancellationToken.None);

    public override Configs ValidateTogether(Configs configs) => _instance.Call("ValidateTogether", new Dictionary<string, string>());

    public override bool AlterOffsets(Configs configs, IReadOnlyList<KeyValuePair<SourceMap, SourceMap?>> offsets) => _instance.Call("AlterOffsets", true);

    private sealed class RecordedTask(CallRecorder recorder) : SourceTask
    {
        private readonly RecordedInstance _instance = recorder.NewInstance("Task");
        private readonly Queue<SourceRecord> _unacknowledged = [];
        private long _next;

        public override Task StartAsync(SourceTaskContext context, Configs configs, CancellationToken cancellationToken) =>
            _instance.CallAsync("StartAsync", context, cancellationToken, async () =>
                _next = (await context.Offsets.ReadAsync([Partition], cancellationToken))[0]?["next"] as long? ?? 0
            );

        public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken)
        {
            // The poll interval of the source.
            await _instance.CallAsync("PollAsync", null, cancellationToken, () => Task.Delay(10, CancellationToken.None));
            var items = recorder.Items.Skip((int)_next).ToList();
            _next += items.Count;
            var records = items.ConvertAll(item => new SourceRecord
            {
                Topic = CallRecorder.Topic,
                Partition = 0,
                ValueSchema = Schema.String,
                Value = item,
                SourcePartition = Partition,
                SourceOffset = new Dictionary<string, object?> { ["next"] = _next },
            });
            records.ForEach(_unacknowledged.Enqueue);
            return records;
        }

        public override ValueTask CommitRecordAsync(SourceRecord record, RecordPlace? place)
        {
            _instance.Require(_unacknowledged.TryDequeue(out var oldest) && ReferenceEquals(oldest, record), $"{record.Value} was acknowledged out of order");
            return new(_instance.CallAsync("CommitRecordAsync", place, CancellationToken.None));
        }

        public override ValueTask CommitAsync(CancellationToken cancellationToken) => new(_instance.CallAsync("CommitAsync", null, cancellationToken));

        public override Task StopAsync() => _instance.CallAsync("StopAsync", null, CancellationToken.None);
    }
}

/// <summary>Buffers records, and copies them to <see cref="CallRecorder.Items"/> before a commit. A failed commit discards the buffer.</summary>
internal sealed class RecordedSink(CallRecorder recorder) : SinkConnector
{
    private readonly RecordedInstance _instance = recorder.NewInstance("Connector");

    public override string Version => "1";

    public override ConfigDef Config => new();

    public override ConnectTask NewTask() => _instance.Call("NewTask", new RecordedTask(recorder));

    public override Task StartAsync(ConnectorContext context, Configs configs, CancellationToken cancellationToken) =>
        _instance.CallAsync("StartAsync", context, cancellationToken);

    public override IReadOnlyList<Configs> TaskConfigs(int maxTasks) =>
        _instance.Call<Configs[]>("TaskConfigs", [.. Enumerable.Repeat(new Dictionary<string, string>(), maxTasks)]);

    public override Task StopAsync() => _instance.CallAsync("StopAsync", null, CancellationToken.None);

    public override Configs ValidateTogether(Configs configs) => _instance.Call("ValidateTogether", new Dictionary<string, string>());

    private sealed class RecordedTask(CallRecorder recorder) : SinkTask
    {
        private readonly RecordedInstance _instance = recorder.NewInstance("Task");
        private readonly HashSet<TopicPartition> _open = [];
        private readonly List<SinkRecord> _buffer = [];

        public override Task StartAsync(SinkTaskContext context, Configs configs, CancellationToken cancellationToken) =>
            _instance.CallAsync("StartAsync", context, cancellationToken);

        public override Task OpenAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
        {
            foreach (var partition in partitions)
                _instance.Require(_open.Add(partition), $"{partition} was opened twice");
            return _instance.CallAsync("OpenAsync", partitions.ToList(), cancellationToken);
        }

        public override async Task PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
        {
            _instance.Require(records.All(record => _open.Contains(PartitionOf(record))), "a record was put for a partition that is not open");
            await _instance.CallAsync("PutAsync", records.Select(record => (string)record.Value!).ToArray(), cancellationToken);
            _buffer.AddRange(records);
        }

        public override async Task<IReadOnlyDictionary<TopicPartition, long>> PreCommitAsync(
            IReadOnlyDictionary<TopicPartition, long> offsets,
            CancellationToken cancellationToken
        )
        {
            _instance.Require(offsets.Keys.All(_open.Contains), "PreCommitAsync got an offset of a partition that is not open");
            var flushed = _buffer.ConvertAll(record => (string)record.Value!);
            _buffer.Clear();
            await _instance.CallAsync("PreCommitAsync", flushed.ToArray(), cancellationToken);
            flushed.ForEach(recorder.Items.Enqueue);
            return offsets;
        }

        public override Task CloseAsync(IReadOnlyCollection<TopicPartition> partitions)
        {
            foreach (var partition in partitions)
                _instance.Require(_open.Remove(partition), $"{partition} was closed but not open");
            _buffer.RemoveAll(record => partitions.Contains(PartitionOf(record)));
            return _instance.CallAsync("CloseAsync", partitions.ToList(), CancellationToken.None);
        }

        public override Task StopAsync()
        {
            _instance.Require(_open.Count == 0, $"StopAsync was called while {string.Join(", ", _open)} were open");
            return _instance.CallAsync("StopAsync", null, CancellationToken.None);
        }

        private static TopicPartition PartitionOf(SinkRecord record) => new(record.OriginalTopic, record.OriginalPartition);
    }
}
