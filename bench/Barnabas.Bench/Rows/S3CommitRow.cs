using System.Diagnostics;
using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;

namespace Barnabas.Bench.Rows;

/// <summary>The time in which one S3 sink task commits a file for each of 24 partitions, at 100 ms per request. The baseline is the goal.</summary>
internal sealed class S3CommitRow : IRow
{
    private const string Time = "commit of 24 partitions : goal";
    private const int Partitions = 24;
    private const int FlushSize = 100;
    private const double GoalSeconds = 3;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    public string Name => "connect/s3-commit";

    public IReadOnlyList<Figure> Figures { get; } = [new(Time, "s", Goal.Max(1))];

    public bool RunsOn(Side side) => side == Side.Barnabas;

    public async Task RunAsync(RowContext context)
    {
        var cancellation = context.Cancellation;
        using var scratch = new ScratchDirectory(context.Options.WorkFolder, "s3");
        await using var minio = new MinioServer(scratch, TimeSpan.FromMilliseconds(100));
        var topic = await Topics.CreateAsync(context.Broker, Partitions, cancellation);
        await using var worker = await ConnectWorkerProcess.StartAsync(
            context.BarnabasTools,
            context.Broker.Bootstrap,
            context.Options.WorkFolder,
            cancellation
        );
        (string, string)[] configs =
        [
            ("connector.class", "io.confluent.connect.s3.S3SinkConnector"),
            ("topics", topic),
            ("store.url", minio.Url),
            ("s3.bucket.name", MinioServer.Bucket),
            ("aws.access.key.id", MinioServer.AccessKey),
            ("aws.secret.access.key", MinioServer.SecretKey),
            ("format.class", "io.confluent.connect.s3.format.json.JsonFormat"),
            ("flush.size", $"{FlushSize}"),
            .. SensorReadings.ConverterConfigs,
        ];
        await worker.CreateAsync(topic, configs, cancellation);

        // The first round claims the partitions.
        await CommitAsync(round: 1);
        context.Report(Side.Barnabas, Time, await CommitAsync(round: 2));
        context.Report(Side.Kafka, Time, GoalSeconds);
        await Topics.DeleteAsync(context.Broker, topic, cancellation);

        async Task<double> CommitAsync(int round)
        {
            var start = Stopwatch.GetTimestamp();
            await SensorReadings.ProduceAsync(context.Broker, topic, Partitions, Enumerable.Repeat("""{"t":24.5}""", Partitions * FlushSize), cancellation);
            await minio.Process.AwaitAsync("the files to appear", () => Task.FromResult(CountFiles() == Partitions * round), Timeout, cancellation);
            return Stopwatch.GetElapsedTime(start).TotalSeconds;
        }

        int CountFiles() =>
            Path.Combine(minio.BucketDirectory, "topics", topic) is var data && Directory.Exists(data)
                ? Directory.GetDirectories(data, "*.json", SearchOption.AllDirectories).Length
                : 0;
    }
}
