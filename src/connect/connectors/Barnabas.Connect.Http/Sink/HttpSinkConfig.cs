using Barnabas.Configuration;
using Barnabas.Configuration.Validation;
using Barnabas.Connect.Config;
using Barnabas.Connect.Http.Requests;

namespace Barnabas.Connect.Http.Sink;

/// <summary>The HTTP sink's configuration. Immutable.</summary>
internal sealed class HttpSinkConfig
{
    public const string UrlKey = "http.api.url";

    private const string SkipOnKey = "skip.on.status.codes";

    public static readonly ConfigDef Definition = new ConfigDef()
        .DefineTable(typeof(HttpSinkConfig).Assembly, "sink.txt")
        .WithValidator(UrlKey, SinkUrl.Validator)
        .WithValidator(SkipOnKey, StatusRanges.Validator)
        .Embed(RequestKeys.Define(maxRetries: "10"));

    private readonly StatusRanges _skipped;

    /// <exception cref="ConfigException">A value is not valid.</exception>
    public HttpSinkConfig(IReadOnlyDictionary<string, string> configs)
    {
        Values = Definition.Parse(configs);
        Headers = HeaderLines.Parse("headers", Values.GetString("headers"), Values.GetString("header.separator"));
        _skipped = StatusRanges.Parse(Values.GetList(SkipOnKey));
        IsList = Values.GetBoolean("batch.json.as.array");
        IsJson = IsList || Values.GetString("request.body.format").Equals("json", StringComparison.OrdinalIgnoreCase);
    }

    public ConfigValues Values { get; }

    public IReadOnlyList<(string Name, string Value)> Headers { get; }

    public bool IsList { get; }

    public bool IsJson { get; }

    /// <summary>Classifies a failed request by its status, which is null if there was no response.</summary>
    public FailureCause CauseOf(int? status) =>
        status switch
        {
            { } code when _skipped.Contains(code) => FailureCause.Record,
            404 or 410 when SinkUrl.HasKey(Values.GetString(UrlKey)) => FailureCause.Record,
            null or < 400 or 401 or 403 or 407 or 408 or 429 or 502 or 503 or 504 or 511 => FailureCause.Endpoint,
            _ => FailureCause.Unknown,
        };
}
