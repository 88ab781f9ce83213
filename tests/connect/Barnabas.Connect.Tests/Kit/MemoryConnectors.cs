using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Data;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Configs = System.Collections.Generic.IReadOnlyDictionary<string, string>;

namespace Barnabas.Connect.Tests.Kit;

/// <summary>A deliberate fault of <see cref="MemorySource"/> or <see cref="MemorySink"/>.</summary>
public enum Fault
{
    None,
    InvalidDefault,
    PlainTextPassword,
    TooManyTasks,
    StopNeedsStart,
    StartIgnoresCancellation,
    PollIgnoresCancellation,
    SlowStop,
    SkipsAfterOffset,
    IgnoresOffsets,
    RemovesBeforeStored,
    FlushesOnlyOnStop,
    RepeatsRecords,
    SkipsStoredRecords,
}

/// <summary>Copies a queue to the topic <c>items</c>.</summary>
internal sealed class MemorySource(ConcurrentQueue<string> items, Fault fault, Task released) : SourceConnector
{
    private Configs? _configs;

    public override string Version => "1";

    public override ConfigDef Config =>
        new ConfigDef()
            .Define(new("server", ConfigType.String) { Default = null, Documentation = "A server that must greet the task." })
            .Define(new("limit", ConfigType.Int) { Default = fault == Fault.InvalidDefault ? "many" : "1", Documentation = "Unused." })
            .Define(new("password", fault == Fault.PlainTextPassword ? ConfigType.String : ConfigType.Password) { Default = null, Documentation = "Unused." });

    public override ConnectTask NewTask() => new MemorySourceTask(items, fault, released);

    public override IReadOnlyList<Configs> TaskConfigs(int maxTasks) => fault == Fault.TooManyTasks ? [_configs!, _configs!] : [_configs!];

    public override Task StartAsync(ConnectorContext context, Configs configs, CancellationToken cancellationToken)
    {
        _configs = configs;
        return Task.CompletedTask;
    }

    private sealed class MemorySourceTask(ConcurrentQueue<string> items, Fault fault, Task released) : SourceTask
    {
        private static readonly Dictionary<string, object?> Partition = new() { ["queue"] = "items" };
        private TcpClient? _client;
        private long _position;
        private bool _hasPolled;

        public override async Task StartAsync(SourceTaskContext context, Configs configs, CancellationToken cancellationToken)
        {
            var server = configs.GetValueOrDefault("server");
            _client = new TcpClient();
            if (server is not null)
            {
                await _client.ConnectAsync(IPEndPoint.Parse(server), cancellationToken);
                await _client.GetStream().ReadExactlyAsync(new byte[1], fault == Fault.StartIgnoresCancellation ? default : cancellationToken);
            }

            if (fault != Fault.IgnoresOffsets && (await context.Offsets.ReadAsync([Partition], cancellationToken))[0]?["next"] is long next)
                _position = fault == Fault.SkipsAfterOffset ? next + 1 : next;
        }

        public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellationToken)
        {
            _hasPolled = true;
            // The poll interval of the source.
            await Task.Delay(10, CancellationToken.None);
            if (fault == Fault.PollIgnoresCancellation && cancellationToken.IsCancellationRequested)
                await released;

            if (fault == Fault.RemovesBeforeStored)
                return items.TryDequeue(out var removed) ? [RecordOf(removed)] : [];
            return [.. items.Skip((int)_position).Select(RecordOf)];
        }

        public override Task StopAsync()
        {
            if (_client is not null || fault == Fault.StopNeedsStart)
                _client!.Dispose();
            return fault == Fault.SlowStop && _hasPolled ? released : Task.CompletedTask;
        }

        private SourceRecord RecordOf(string item) =>
            new()
            {
                Topic = "items",
                Partition = 0,
                ValueSchema = Schema.String,
                Value = item,
                SourcePartition = Partition,
                SourceOffset = new Dictionary<string, object?> { ["next"] = ++_position },
            };
    }
}

/// <summary>Buffers records and copies them to a queue when it is flushed. It reports the value <c>bad</c> as an errant record.</summary>
internal sealed class MemorySink(ConcurrentQueue<string> items, Fault fault) : SinkConnector
{
    public override string Version => "1";

    public override ConfigDef Config => new();

    public override ConnectTask NewTask() => new MemorySinkTask(items, fault);

    public override IReadOnlyList<Configs> TaskConfigs(int maxTasks) => [.. Enumerable.Repeat(new Dictionary<string, string>(), maxTasks)];

    public override Task StartAsync(ConnectorContext context, Configs configs, CancellationToken cancellationToken) => Task.CompletedTask;

    private sealed class MemorySinkTask(ConcurrentQueue<string> items, Fault fault) : SinkTask
    {
        private readonly Queue<string> _buffer = [];
        private SinkTaskContext? _context;

        public override Task StartAsync(SinkTaskContext context, Configs configs, CancellationToken cancellationToken)
        {
            _context = context;
            return Task.CompletedTask;
        }

        public override async Task PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellationToken)
        {
            foreach (var record in fault == Fault.RepeatsRecords ? records.Concat(records) : records)
            {
                if (fault == Fault.SkipsStoredRecords)
                    _context!.Skip(record, "The record is stored anyway.");
                if (record.Value is "bad")
                    await _context!.Errants!.ReportAsync(record, new DataException("The value is bad."));
                else
                    _buffer.Enqueue((string)record.Value!);
            }
        }

        public override Task FlushAsync(CancellationToken cancellationToken) => fault == Fault.FlushesOnlyOnStop ? Task.CompletedTask : StoreAsync();

        public override Task StopAsync() => fault == Fault.FlushesOnlyOnStop ? StoreAsync() : Task.CompletedTask;

        private Task StoreAsync()
        {
            while (_buffer.TryDequeue(out var item))
                items.Enqueue(item);
            return Task.CompletedTask;
        }
    }
}
