using System.Diagnostics;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;
using Barnabas.Client.Consumer;
using Barnabas.Protocol;

namespace Barnabas.Bench.Rows;

/// <summary>
/// Reads a partition that is entirely in MinIO, at 50 ms per request. The baseline for one consumer is a download of the same objects with the defaults of the
/// AWS CLI: ten parallel requests of 8 MiB. The baseline for the memory of 100 consumers at different offsets is the goal.
/// </summary>
internal sealed class TieredS3ReadRow : IRow
{
    private const int Consumers = 100;
    private const int PartBytes = 8 << 20;
    private const double GoalMegabytes = 256;
    private const string Throughput = "fetches : parallel download";
    private const string Consumed = "kbench consumer : parallel download";
    private const string Memory = "additional memory for 100 consumers : goal";

    public string Name => "tiered/read/s3";

    public IReadOnlyList<Figure> Figures { get; } =
    [new(Throughput, "MB/s", Goal.Min(0.7)), new(Consumed, "MB/s", Goal.Min(0.7)), new(Memory, "MB", Goal.Max(1))];

    public bool NeedsOwnBroker => true;

    public bool RunsOn(Side side) => side == Side.Barnabas;

    public async Task RunAsync(RowContext context)
    {
        var (cancellation, records) = (context.Cancellation, context.Options.Scale(1_000_000));
        using var scratch = new ScratchDirectory(context.Options.WorkFolder, "s3");
        await using var minio = new MinioServer(scratch, TimeSpan.FromMilliseconds(50));
        await using var broker = await context.StartBrokerAsync([
            .. TieredTopics.BrokerSettings,
            $"barnabas.tiered.storage=s3://{MinioServer.Bucket}",
            $"rsm.config.storage.s3.endpoint.url={minio.Url}",
            "rsm.config.storage.s3.region=us-east-1",
            $"rsm.config.storage.aws.access.key.id={MinioServer.AccessKey}",
            $"rsm.config.storage.aws.secret.access.key={MinioServer.SecretKey}",
        ]);
        var topic = await TieredTopics.FillAsync(context, broker, records);
        var warmUpTopic = await TieredTopics.FillAsync(context, broker, records / 2);
        PageCache.WriteAll();

        await WarmUpAsync(context, broker, "download", () => DownloadAsync(minio, topic, cancellation));
        // The broker's cache keeps the first blocks that fill it, so these must not be the measured topic's.
        await WarmUpAsync(context, broker, "fetches", () => PlainFetcher.ReadAsync(broker.Port, new(warmUpTopic, 0), records / 2, cancellation));
        var (download, megabytes) = (await DownloadAsync(minio, topic, cancellation), records * (TieredTopics.RecordBytes / 1e6));
        context.Report(Side.Kafka, Throughput, download);
        context.Report(Side.Kafka, Consumed, download);
        var begin = Stopwatch.GetTimestamp();
        await PlainFetcher.ReadAsync(broker.Port, new(topic, 0), records, cancellation);
        context.Report(Side.Barnabas, Throughput, megabytes / Stopwatch.GetElapsedTime(begin).TotalSeconds);
        var result = await new Kbench(context.Options, broker.Bootstrap).ConsumeAsync(topic, records, cancellation);
        context.Report(Side.Barnabas, Consumed, megabytes / result.Seconds);

        // The restart resets the peak and empties the cache.
        await broker.StopAsync();
        await broker.RunAsync(cancellation);
        await Topics.VerifyAsync(broker, topic, partitions: 1, records, cancellation);
        var before = broker.ResidentMegabytes;
        var share = records / Consumers;
        await Task.WhenAll(Enumerable.Range(0, Consumers).Select(index => ConsumeAsync(broker, new(topic, 0), index * share, share, cancellation)));
        context.Report(Side.Barnabas, Memory, broker.PeakMegabytes - before);
        context.Report(Side.Kafka, Memory, GoalMegabytes);
    }

    // The clients and the proxy run in this process, whose JIT compiler would otherwise take up to a quarter of two CPUs from the measurement.
    private static Task WarmUpAsync(RowContext context, BrokerProcess broker, string load, Func<Task> read)
    {
        return SteadyRun.WarmUpAsync(context, PassAsync, load);

        async Task<double> PassAsync(RowContext _)
        {
            var before = CpuSeconds();
            await read();
            return CpuSeconds() - before;
        }

        double CpuSeconds() => broker.CpuSeconds + Environment.CpuUsage.TotalTime.TotalSeconds;
    }

    /// <returns>The throughput in MB/s.</returns>
    private static async Task<double> DownloadAsync(MinioServer minio, string topic, CancellationToken cancellation)
    {
        var config = new AmazonS3Config
        {
            ServiceURL = minio.Url,
            ForcePathStyle = true,
            AuthenticationRegion = "us-east-1",
        };
        using var s3 = new AmazonS3Client(new BasicAWSCredentials(MinioServer.AccessKey, MinioServer.SecretKey), config);
        var listed = await s3.ListObjectsV2Async(new() { BucketName = MinioServer.Bucket, Prefix = $"{topic}-" }, cancellation);
        var segments = listed.S3Objects.FindAll(item => item.Key.EndsWith(".log", StringComparison.Ordinal));
        var parts = segments.SelectMany(item =>
            Enumerable
                .Range(0, (int)((item.Size!.Value + PartBytes - 1) / PartBytes))
                .Select(part => new GetObjectRequest
                {
                    BucketName = MinioServer.Bucket,
                    Key = item.Key,
                    ByteRange = new((long)part * PartBytes, ((part + 1L) * PartBytes) - 1),
                })
        );
        var begin = Stopwatch.GetTimestamp();
        await Parallel.ForEachAsync(parts, new ParallelOptions { MaxDegreeOfParallelism = 10, CancellationToken = cancellation }, async (request, token) =>
        {
            using var response = await s3.GetObjectAsync(request, token);
            await response.ResponseStream.CopyToAsync(Stream.Null, 1 << 20, token);
        });
        return segments.Sum(item => item.Size!.Value) / 1e6 / Stopwatch.GetElapsedTime(begin).TotalSeconds;
    }

    private static async Task ConsumeAsync(BrokerProcess broker, TopicPartition partition, long first, int count, CancellationToken cancellation)
    {
        await using var consumer = new Consumer<byte[]?, byte[]?>(new ConsumerOptions { BootstrapServers = [broker.Bootstrap] });
        consumer.Assign([partition]);
        consumer.Seek(partition, first);
        var next = first;
        var begin = Stopwatch.GetTimestamp();
        while (next < first + count)
        {
            foreach (var record in await consumer.PollAsync(TimeSpan.FromSeconds(1), cancellation))
                next = record.Offset == next ? next + 1 : throw new BenchException($"received offset {record.Offset} instead of {next}");
            if (Stopwatch.GetElapsedTime(begin) > TimeSpan.FromMinutes(3))
                throw new BenchException($"the consumer that started at offset {first} timed out at offset {next}");
        }
    }
}
