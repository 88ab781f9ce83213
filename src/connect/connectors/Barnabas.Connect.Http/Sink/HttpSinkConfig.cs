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
    private const string Request = "Request";
    private const string Batching = "Batching";

    public static readonly ConfigDef Definition = new ConfigDef()
        .Define(
            new(UrlKey, ConfigType.String)
            {
                Validator = SinkUrl.Validator,
                Importance = ConfigImportance.High,
                Group = Request,
                Order = 1,
                Width = "LONG",
                DisplayName = "URL",
                Documentation = "The destination URL. ${topic} and ${key} are replaced with the record's topic and key.",
            }
        )
        .Define(
            new("request.method", ConfigType.String)
            {
                Default = "POST",
                Validator = ConfigValidators.OneOfIgnoringCase("POST", "PUT", "PATCH"),
                Importance = ConfigImportance.High,
                Group = Request,
                Order = 2,
                DisplayName = "Method",
                Documentation = "POST, PUT or PATCH.",
            }
        )
        .Define(
            new("headers", ConfigType.Password)
            {
                Default = "",
                Group = Request,
                Order = 3,
                DisplayName = "Headers",
                Documentation = "Headers, as Name: value, separated by header.separator.",
            }
        )
        .Define(
            new("header.separator", ConfigType.String)
            {
                Default = "|",
                Validator = ConfigValidators.NonEmptyText,
                Importance = ConfigImportance.Low,
                Group = Request,
                Order = 4,
                DisplayName = "Header separator",
                Documentation = "The separator between headers.",
            }
        )
        .Define(
            new("request.body.format", ConfigType.String)
            {
                Default = "string",
                Validator = ConfigValidators.OneOfIgnoringCase("string", "json"),
                Group = Request,
                Order = 5,
                DisplayName = "Body format",
                Documentation = "string sends text and bytes as they are and everything else as JSON; json sends everything as JSON.",
            }
        )
        .Define(
            new("behavior.on.null.values", ConfigType.String)
            {
                Default = "ignore",
                Validator = ConfigValidators.OneOfIgnoringCase("ignore", "delete", "fail"),
                Group = Request,
                Order = 6,
                DisplayName = "On null values",
                Documentation = "How to handle a record with a null value: ignore skips it, delete sends a DELETE to its URL, and fail raises an error.",
            }
        )
        .Define(
            new(SkipOnKey, ConfigType.List)
            {
                Default = "400,409,412,413,414,422",
                Validator = StatusRanges.Validator,
                Group = Request,
                Order = 7,
                DisplayName = "Record error statuses",
                Documentation =
                    "The status codes and ranges that mean that a record is invalid, so that errors.tolerance applies. "
                    + "404 and 410 also count if the URL contains ${key}.",
            }
        )
        .Define(
            new("batch.max.size", ConfigType.Int)
            {
                Default = "1",
                Validator = ConfigValidators.Between("1", "100000"),
                Importance = ConfigImportance.High,
                Group = Batching,
                Order = 1,
                DisplayName = "Records per request",
                Documentation = "The maximum number of records with the same URL in one request.",
            }
        )
        .Define(
            new("batch.prefix", ConfigType.String)
            {
                Default = "",
                Group = Batching,
                Order = 2,
                DisplayName = "Prefix",
                Documentation = "The text before the records of a request.",
            }
        )
        .Define(
            new("batch.suffix", ConfigType.String)
            {
                Default = "",
                Group = Batching,
                Order = 3,
                DisplayName = "Suffix",
                Documentation = "The text after the records of a request.",
            }
        )
        .Define(
            new("batch.separator", ConfigType.String)
            {
                Default = ",",
                Group = Batching,
                Order = 4,
                DisplayName = "Separator",
                Documentation = "The text between the records of a request.",
            }
        )
        .Define(
            new("batch.json.as.array", ConfigType.Boolean)
            {
                Default = "false",
                Group = Batching,
                Order = 5,
                DisplayName = "As a JSON array",
                Documentation = "Whether to send a request's records as one JSON array. The prefix, suffix and separator are then ignored.",
            }
        )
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
