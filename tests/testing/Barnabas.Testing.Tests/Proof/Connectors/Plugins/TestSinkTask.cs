using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Protocol;
using Barnabas.Testing.Tests.Proof.Operations;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>Buffers records until it flushes them to a <see cref="SinkModel"/>. A failed flush and a closed partition discard the buffered records.</summary>
internal sealed class TestSinkTask(PluginHost host) : SinkTask
{
    private readonly List<(TopicPartition Partition, long Offset)> _buffer = [];
    private readonly HashSet<TopicPartition> _open = [];
    private readonly Dictionary<TopicPartition, long> _flushed = [];
    private readonly Dictionary<TopicPartition, long> _pausedUntil = [];
    private PluginInstance? _instance;
    private SinkTaskContext _context = null!;

    private PluginInstance Instance => host.Started(_instance);

    private SinkModel Model => (SinkModel)Instance.Model;

    private Random Random => host.Trial.Random;

    public override Task StartAsync(SinkTaskContext context, IReadOnlyDictionary<string, string> configs, CancellationToken cancellationToken)
    {
        _instance?.Require(false, "Start was called twice");
        _instance = new(host, host.ModelOf(configs), context.TaskNumber, TaskSet.Parse(configs).ToString());
        _context = context;
        context.RetryDelay = TimeSpan.FromMilliseconds(500);
        return _instance.StartAsync(cancellationToken);
    }

    public override Task OpenAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellationToken)
    {
        Instance.Tell($"opens {string.Join(", ", partitions)}");
        foreach (var partition in partitions)
            Instance.Require(_open.Add(partition), $"{partition} was opened twice");
        return Instance.CallAsync(Callback.Open, cancellationToken);
    }

    public override async Task PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
    {
        var received = records.Select(record => (Partition: new TopicPartition(record.OriginalTopic, record.OriginalPartition), record.Offset)).ToList();
        foreach (var (partition, _) in received)
        {
            Instance.Require(_open.Contains(partition), $"Put received a record of {partition}, which is not open");
            Instance.Require(!_pausedUntil.ContainsKey(partition), $"Put received a record of {partition}, which is paused");
        }
        await Instance.CallAsync(Callback.Put, cancellationToken);
        _buffer.AddRange(received);
        if (Model.TracksOwnOffsets && Random.OneIn(3))
            Flush();
        if (received.Count > 0 && Random.OneIn(10))
            _context.IsCommitRequested = true;
        if (received.Count > 0 && Model.PausesPartitions && !host.Trial.IsOver && Random.OneIn(5))
            Pause(Random.Pick(received).Partition);
        ResumeDuePartitions();
    }

    public override async Task<IReadOnlyDictionary<TopicPartition, long>> PreCommitAsync(
        IReadOnlyDictionary<TopicPartition, long> offsets,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await Instance.CallAsync(Callback.PreCommit, cancellationToken);
        }
        catch
        {
            _buffer.Clear();
            throw;
        }
        ResumeDuePartitions();
        if (!Model.TracksOwnOffsets || host.Trial.IsOver)
            Flush();
        return Model.TracksOwnOffsets ? _flushed.Where(entry => offsets.ContainsKey(entry.Key)).ToDictionary() : offsets;
    }

    public override Task CloseAsync(IReadOnlyCollection<TopicPartition> partitions)
    {
        Instance.Tell($"closes {string.Join(", ", partitions)}");
        foreach (var partition in partitions)
        {
            Instance.Require(_open.Remove(partition), $"{partition} was closed but is not open");
            _buffer.RemoveAll(record => record.Partition == partition);
            _flushed.Remove(partition);
            if (_pausedUntil.Remove(partition))
                _context.Resume([partition]);
        }
        return Instance.CallAsync(Callback.Close, CancellationToken.None);
    }

    public override Task StopAsync()
    {
        Instance.Require(_open.Count == 0, $"Stop was called before {string.Join(", ", _open)} were closed");
        return Instance.StopAsync();
    }

    // An abandoned task only pretends to flush: if its offsets are committed, records are lost.
    private void Flush()
    {
        foreach (var (partition, offset) in _buffer)
        {
            if (!Instance.IsAbandoned)
                Model.Store(partition.Partition, offset);
            _flushed[partition] = offset + 1;
        }
        _buffer.Clear();
    }

    private void Pause(TopicPartition partition)
    {
        Instance.Tell($"pauses {partition}");
        _pausedUntil[partition] = host.Trial.World.Now + Random.UpToSeconds(3).Ticks;
        _context.Pause([partition]);
    }

    private void ResumeDuePartitions()
    {
        foreach (var (partition, _) in _pausedUntil.Where(entry => entry.Value <= host.Trial.World.Now).ToList())
        {
            Instance.Tell($"resumes {partition}");
            _pausedUntil.Remove(partition);
            _context.Resume([partition]);
        }
    }
}
