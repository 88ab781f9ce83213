using System.Collections.Concurrent;
using System.Text;
using Barnabas.Client;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Converters;
using Barnabas.Connect.Data;
using Barnabas.Connect.ErrorHandling;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Records;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Tests.Support;
using Barnabas.Connect.Transforms;
using Barnabas.Connect.Worker;
using Barnabas.Protocol.Records;

namespace Barnabas.Connect.Tests;

/// <summary>Asynchronous converters, their error handling, and the disposal of a task's plugins.</summary>
public sealed class AsyncConverterTests
{
    private const string Plugin = """
        using System.IO;
        using System.Text;
        using Barnabas.Connect.Config;
        using Barnabas.Connect.Converters;
        using Barnabas.Connect.Data;
        using Barnabas.Connect.Errors;
        using Barnabas.Connect.Records;
        using Barnabas.Connect.Transforms;

        public sealed class Registry : IAsyncConverter, IAsyncDisposable
        {
            private string _disposed = "";
            private bool _hasFailed;

            public void Configure(IReadOnlyDictionary<string, string> configs, bool isKey) => _disposed = configs["disposed"];

            public async ValueTask<byte[]?> FromConnectDataAsync(string topic, ConnectHeaders headers, Schema? schema, object? value, CancellationToken token)
            {
                await LookUpAsync((string)value!);
                return Encoding.UTF8.GetBytes($"<{value}>");
            }

            public async ValueTask<SchemaAndValue> ToConnectDataAsync(string topic, ConnectHeaders headers, byte[]? bytes, CancellationToken token)
            {
                var text = Encoding.UTF8.GetString(bytes!);
                await LookUpAsync(text);
                return new(Schema.String, headers.Last("id") is { Value: byte[] id } ? $"{text} {Convert.ToHexString(id)}" : text);
            }

            public async ValueTask DisposeAsync()
            {
                if (_hasFailed) await File.AppendAllTextAsync(_disposed, "disposed");
            }

            private async Task LookUpAsync(string value)
            {
                // Makes the lookup complete asynchronously.
                await Task.Delay(1).ConfigureAwait(false);
                if (value == "timeout") throw new TaskCanceledException("registry timeout");
                if (_hasFailed) return;
                _hasFailed = true;
                throw new RetriableException("registry unavailable");
            }
        }

        public sealed class Deduplicate : ITransformation
        {
            private readonly HashSet<object?> _seen = [];
            public ConfigDef Config { get; } = new();
            public void Configure(IReadOnlyDictionary<string, string> configs) { }
            public ConnectRecord? Apply(ConnectRecord record) => _seen.Add(record.Value) ? record : null;
        }
        """;

    private static readonly ErrorOptions Tolerant = new()
    {
        RetryTimeout = TimeSpan.FromMilliseconds(-1),
        RetryDelayMax = TimeSpan.FromSeconds(1),
        IsTolerant = true,
        IsLogged = false,
        LogsMessages = false,
    };

    [Fact]
    public async Task An_async_converter_plugin_supports_retries_headers_dead_letters_and_disposal()
    {
        var folder = Directory.CreateTempSubdirectory("barnabas-converter-").FullName;
        try
        {
            PluginTests.Compile(Plugin, Path.Combine(folder, "Registry.dll"));
            await using var worker = await TestWorker.StartAsync(properties: new Dictionary<string, string> { ["plugin.path"] = folder });
            (string, string)[] Common(string name) =>
                [
                    ("value.converter", "Registry"),
                    ("value.converter.disposed", Path.Combine(folder, name)),
                    ("errors.tolerance", "all"),
                    ("errors.retry.timeout", "-1"),
                    ("errors.retry.delay.max.ms", "10"),
                ];

            // The first record is retried. It would be lost if the retry applied the transform again.
            var file = Path.Combine(folder, "lines");
            await System.IO.File.WriteAllLinesAsync(file, ["a", "a", "timeout", "b"]);
            await worker.CreateAsync(
                "source",
                [
                    .. Common("source"),
                    ("connector.class", "FileStreamSource"),
                    ("file", file),
                    ("topic", "out"),
                    ("transforms", "once"),
                    ("transforms.once.type", "Deduplicate"),
                ]
            );
            Assert.Equal(["<a>", "<b>"], await worker.ReadAsync("out", 2));

            var received = new ConcurrentQueue<object?>();
            using var script = new Script
            {
                Put = (records, _) =>
                {
                    foreach (var record in records)
                        received.Enqueue(record.Value);
                    return Task.CompletedTask;
                },
            };
            await using (
                var producer = new Producer<string?, string?>(
                    ProducerOptions.Parse(new Dictionary<string, string> { ["bootstrap.servers"] = worker.BootstrapServers }),
                    Serializers.Utf8,
                    Serializers.Utf8,
                    ClientEnvironment.ForProgram()
                )
            )
            {
                await producer.ProduceAsync(new("in", null, "a") { Partition = 0, Headers = [new RecordHeader("id", new byte[] { 1, 0xFF })] });
                await producer.ProduceAsync(new("in", null, "timeout") { Partition = 0 });
                await producer.ProduceAsync(new("in", null, "b") { Partition = 0 });
            }

            await worker.CreateAsync(
                "sink",
                [
                    .. Common("sink"),
                    ("connector.class", "ScriptedSink"),
                    ("script", script.Name),
                    ("topics", "in"),
                    ("errors.deadletterqueue.topic.name", "dead"),
                    ("errors.deadletterqueue.context.headers.enable", "true"),
                ]
            );
            var letter = Assert.Single(await worker.ReadRecordsAsync("dead", 1));
            Assert.Equal(("timeout", "VALUE_CONVERTER"), (letter.Value, letter.Headers["__connect.errors.stage"]));
            await TestWorker.AwaitAsync("the sink has both records", () => Task.FromResult(received.Count == 2));
            Assert.Equal(["a 01FF", "b"], received);

            foreach (var name in (string[])["source", "sink"])
            {
                _ = await worker.SendAsync(HttpMethod.Delete, $"/connectors/{name}");
                await TestWorker.AwaitAsync($"the {name} converter is disposed", () => Task.FromResult(System.IO.File.Exists(Path.Combine(folder, name))));
            }
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public async Task A_conversion_failure_during_shutdown_is_treated_as_cancellation_and_does_not_skip_the_record()
    {
        using var stop = new CancellationTokenSource();
        var result = new TaskCompletionSource<string?>();
        var tolerance = new ToleranceOperator(Tolerant, TimeProvider.System, new Random(1));
        var converting = tolerance.ExecuteAsync(new Conversion(() => new(result.Task)), stop.Token).AsTask();
        await stop.CancelAsync();
        result.SetException(new DataException("The registry request was aborted."));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => converting);
        Assert.Null(tolerance.Failure);
    }

    [Fact]
    public async Task A_stalled_or_retried_conversion_is_reported_until_it_ends()
    {
        var first = new TaskCompletionSource<string?>();
        var results = new Queue<Task<string?>>([first.Task, Task.FromResult<string?>("converted")]);
        var conversion = new Conversion(() => new(results.Dequeue()));
        var converting = new ToleranceOperator(Tolerant, new InstantTime(), new Random(1)).ExecuteAsync(conversion, CancellationToken.None).AsTask();
        await TestWorker.AwaitAsync("the stall is reported", () => Task.FromResult(!conversion.Reasons.IsEmpty));
        first.SetException(new RetriableException("unavailable"));
        Assert.Equal("converted", await converting);
        Assert.Equal(["VALUE_CONVERTER by Avro has not returned", "VALUE_CONVERTER by Avro failed and is retried: unavailable", null], conversion.Reasons);
    }

    [Fact]
    public async Task A_pipeline_disposes_each_plugin_once_even_if_one_throws_or_the_configuration_fails()
    {
        var created = new List<Disposable>();
        var plugins = new PluginSet();
        plugins.Converters["Own"] = Create;
        plugins.Transformations["Own"] = Create;
        var catalog = new PluginCatalog().With(plugins);
        var worker = WorkerConfig.Standalone(
            new Dictionary<string, string>
            {
                ["bootstrap.servers"] = "localhost:1",
                ["key.converter"] = "Own",
                ["value.converter"] = "Own",
                ["offset.storage.file.filename"] = "unused",
            }
        );
        var connector = new Dictionary<string, string> { ["transforms"] = "a", ["transforms.a.type"] = "Own" };
        var pipeline = TaskPipeline.Create(connector, worker, catalog);
        var failures = 0;
        await pipeline.CloseAsync((_, _) => failures++);
        await pipeline.CloseAsync((_, _) => failures++);
        Assert.Equal(3, failures);

        connector["transforms"] = "a,missing";
        Assert.Throws<ConfigException>(() => TaskPipeline.Create(connector, worker, catalog));
        Assert.Equal([1, 1, 1, 1, 1, 1], created.Select(plugin => plugin.Disposals));

        Disposable Create()
        {
            created.Add(new Disposable());
            return created[^1];
        }
    }

    private sealed class Conversion(Func<ValueTask<string?>> resume) : IRecordConversion<string>
    {
        public ConcurrentQueue<string?> Reasons { get; } = [];

        public RecordStep Step { get; } = new(ErrorStage.ValueConverter, "Avro");

        public string? Advice => null;

        public Action<string?> WaitsFor => Reasons.Enqueue;

        public ValueTask<string?> ResumeAsync(CancellationToken cancellationToken) => resume();

        public string DescribeRecord() => "a record";
    }

    private sealed class Disposable : IConverter, ITransformation, IDisposable
    {
        public int Disposals { get; private set; }

        public ConfigDef Config { get; } = new();

        public void Configure(IReadOnlyDictionary<string, string> configs, bool isKey) => Configure(configs);

        public void Configure(IReadOnlyDictionary<string, string> configs) => Assert.Equal(0, Disposals);

        public byte[]? FromConnectData(string topic, ConnectHeaders headers, Schema? schema, object? value) => Encoding.UTF8.GetBytes($"{value}");

        public SchemaAndValue ToConnectData(string topic, ConnectHeaders headers, byte[]? bytes) => new(null, bytes);

        public ConnectRecord? Apply(ConnectRecord record) => record;

        public void Dispose() => throw new IOException($"Disposal {++Disposals} failed.");
    }
}
