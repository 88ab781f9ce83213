using Barnabas.Cli.Framework.Arguments;
using Barnabas.Fms.Demo;

namespace Barnabas.Cli.Verbs.Clients.Fms;

/// <summary>The demo's options for Parquet files, HDFS, S3 and MongoDB.</summary>
internal sealed class SinkOptionSet(ArgumentParser parser)
{
    private readonly Argument _parquet = parser.Value(
        "--parquet",
        "The directory for Parquet files, which is kept. Defaults to parquet in the --data directory, or else ./fms-parquet.",
        metavar: "DIR"
    );

    private readonly Argument _hdfs = parser.Value("--hdfs", "Also write Parquet files to hdfs://HOST:PORT/PATH.", metavar: "URL");
    private readonly Argument _hdfsHttpPort = parser.Value("--hdfs-http-port", "The NameNode's HTTP port, for WebHDFS.", defaultValue: "9870", metavar: "PORT");
    private readonly Argument _s3 = parser.Value(
        "--s3",
        "Also write Parquet files to s3://BUCKET/PREFIX, with the credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.",
        metavar: "URL"
    );

    private readonly Argument _s3Endpoint = parser.Value(
        "--s3-endpoint",
        "The URL of an S3-compatible server. Defaults to AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL or Amazon S3.",
        metavar: "URL"
    );

    private readonly Argument _s3Region = parser.Value("--s3-region", "The bucket's region. Defaults to AWS_REGION, AWS_DEFAULT_REGION or us-east-1.");

    private readonly Argument _mongoDb = parser.Value(
        "--mongodb",
        "Also write to the collection sensor_data at mongodb://HOST:PORT/DATABASE. The database defaults to fms."
    );

    /// <exception cref="OptionException">A value is invalid.</exception>
    public SinkOptions Read(ArgumentSet options)
    {
        foreach (var (detail, store) in (ReadOnlySpan<(Argument, Argument)>)[(_hdfsHttpPort, _hdfs), (_s3Endpoint, _s3), (_s3Region, _s3)])
        {
            if (options.Has(detail) && !options.Has(store))
                throw new OptionException($"{detail.Names[0]} requires {store.Names[0]}");
        }

        if (options.ValueOf(_parquet) is "")
            throw new OptionException("Invalid value for --parquet: it must not be empty");
        if (options.ValueOf(_parquet)?.Contains("://", StringComparison.Ordinal) == true)
            throw new OptionException("Invalid value for --parquet: expected a local directory; for a URL, use --hdfs or --s3");
        int? httpPort = options.Has(_hdfsHttpPort) ? FmsRun.Number(options, _hdfsHttpPort, 1, 65_535) : null;
        var endpoint = options.ValueOf(_s3Endpoint) ?? Variable("AWS_ENDPOINT_URL_S3") ?? Variable("AWS_ENDPOINT_URL");
        var region = options.ValueOf(_s3Region) ?? Variable("AWS_REGION") ?? Variable("AWS_DEFAULT_REGION") ?? "us-east-1";
        List<SinkTarget> targets = [];
        Add(_hdfs, url => SinkTarget.Hdfs(url, httpPort));
        Add(_s3, url => SinkTarget.S3(url, endpoint, region));
        Add(_mongoDb, SinkTarget.MongoDb);
        return new SinkOptions(options.ValueOf(_parquet), targets);

        void Add(Argument option, Func<string, SinkTarget> parse)
        {
            try
            {
                if (options.ValueOf(option) is { } text)
                    targets.Add(parse(text));
            }
            catch (FormatException error)
            {
                throw new OptionException($"Invalid value for {option.Names[0]}: {error.Message}");
            }
        }
    }

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
