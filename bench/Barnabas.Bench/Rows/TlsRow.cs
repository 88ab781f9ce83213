using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Bench.Load;
using Barnabas.Bench.Systems;
using Barnabas.Tests.Support;

namespace Barnabas.Bench.Rows;

/// <summary>Produces and consumes 1 KiB records in 6 partitions over TLS.</summary>
internal sealed class TlsRow : IRow
{
    private const int Partitions = 6;
    private const int RecordBytes = 1024;
    private const string Password = "benchmark";

    public string Name => "tls/1024B";

    public IReadOnlyList<Figure> Figures { get; } =
    [
        new("produce", "MB/s", Goal.Min(2)),
        new("produce: broker CPU", "s/GB", Goal.Max(0.4)),
        new("consume", "MB/s", Goal.Min(2)),
        new("consume: broker CPU", "s/GB", Goal.Max(0.4)),
    ];

    public bool NeedsOwnBroker => true;

    public async Task RunAsync(RowContext context)
    {
        await using var broker = await context.PrepareBrokerAsync(SteadyRun.BrokerSettings);
        var kbench = new Kbench(context.Options, await AddListenerAsync(broker, context.Cancellation));
        await broker.RunAsync(context.Cancellation);
        await SteadyRun.MeasureAsync(context, broker, pass => RunPassAsync(pass, broker, kbench));
    }

    private static async Task<double> RunPassAsync(RowContext context, BrokerProcess broker, Kbench kbench)
    {
        var records = ProduceLoad.RecordsOf(RecordBytes, context.Options);
        var megabytes = records * (RecordBytes / 1e6);
        var topic = await Topics.CreateAsync(broker, Partitions, context.Cancellation);
        var total = await MeasureAsync("produce", () => kbench.ProduceAsync(topic, records, context.Cancellation, "--tls", "--record-size", $"{RecordBytes}"));
        total += await MeasureAsync("consume", () => kbench.ConsumeAsync(topic, records, context.Cancellation, "--tls"));
        await Topics.VerifyAsync(broker, topic, Partitions, records, context.Cancellation);
        await Topics.DeleteAsync(broker, topic, context.Cancellation);
        return total / records;

        async Task<double> MeasureAsync(string figure, Func<Task<KbenchResult>> run)
        {
            var cpu = broker.CpuSeconds;
            var result = await run();
            cpu = broker.CpuSeconds - cpu;
            context.Report(figure, megabytes / result.Seconds);
            context.Report($"{figure}: broker CPU", cpu / (megabytes / 1000));
            return cpu;
        }
    }

    /// <returns>The address of the TLS listener.</returns>
    private static async Task<string> AddListenerAsync(BrokerProcess broker, CancellationToken cancellationToken)
    {
        using var key = RSA.Create(2048);
        var now = TimeProvider.System.GetUtcNow();
        using var certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1).CreateSelfSigned(
            now.AddDays(-1),
            now.AddDays(1)
        );
        var keyStore = Path.Combine(broker.Folder, "node.p12");
        await File.WriteAllBytesAsync(keyStore, certificate.Export(X509ContentType.Pkcs12, Password), cancellationToken);
        var address = $"localhost:{FreePorts.Next()}";
        var listeners = $"PLAINTEXT://{broker.Bootstrap},CONTROLLER://localhost:{broker.Port + 1},SSL://{address}";
        string[] properties =
        [
            $"listeners={listeners}",
            $"advertised.listeners={listeners}",
            "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL",
            $"ssl.keystore.location={keyStore}",
            "ssl.keystore.type=PKCS12",
            $"ssl.keystore.password={Password}",
        ];
        await broker.ConfigureAsync(properties, cancellationToken);
        return address;
    }
}
