using System.Globalization;
using Barnabas.Broker.Tiering;
using Barnabas.Configuration;
using Barnabas.ObjectStores;

namespace Barnabas.Server.S3;

/// <summary>The settings of tiered storage on S3, from the keys of Aiven's plugin or else from the standard AWS environment variables.</summary>
internal sealed class S3Settings
{
    public const string EndpointKey = "storage.s3.endpoint.url";
    public const string RegionKey = "storage.s3.region";
    public const string PathStyleKey = "storage.s3.path.style.access.enabled";
    public const string StorageClassKey = "storage.s3.storage.class";

    private const string ChecksumKey = "storage.aws.checksum.check.enabled";
    private const int Retries = 2;
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(60);

    private readonly RemoteStorageOptions _options;
    private readonly Func<string, string?> _variables;

    /// <exception cref="ConfigException">A setting is invalid.</exception>
    public S3Settings(RemoteStorageOptions options, Func<string, string?> variables)
    {
        (_options, _variables) = (options, variables);
        var endpoint = ReadEndpoint();
        Client = new()
        {
            Bucket = options.Bucket ?? throw new ArgumentException("The location is not a bucket.", nameof(options)),
            Region = ReadRegion(),
            ServiceUrl = endpoint,
            UsesPathStyle = ReadBoolean(PathStyleKey) ?? endpoint is not null,
            Retries = Retries,
            SendsDigest = ReadBoolean("storage.s3.legacy.md5.plugin.enabled") ?? false,
        };
        ChecksCertificate = ReadBoolean("storage.aws.certificate.check.enabled") ?? true;
        CallTimeout = ReadTimeout("storage.s3.api.call.timeout");
        StallTimeout = ReadTimeout("storage.s3.api.call.attempt.timeout");
        StorageClass = options.Setting(StorageClassKey);
        if (StorageClass is "GLACIER" or "DEEP_ARCHIVE")
            throw options.Invalid(StorageClassKey, "objects of this class cannot be read until they are restored. Use STANDARD_IA or GLACIER_IR");
        // Uploads are always verified.
        if (ReadBoolean(ChecksumKey) == false)
            options.MarkIneffective(ChecksumKey);
    }

    public S3Options Client { get; }

    public bool ChecksCertificate { get; }

    /// <summary>The deadline of a call, in addition to an allowance for its size. Aiven's plugin applies it to each part of an upload.</summary>
    public TimeSpan CallTimeout { get; }

    /// <summary>The maximum time for which a call may transfer no data.</summary>
    public TimeSpan StallTimeout { get; }

    /// <summary>The storage class of new objects; null for the server's default.</summary>
    public string? StorageClass { get; }

    /// <summary>Returns the broker key of a setting.</summary>
    public string KeyOf(string name) => _options.SettingsPrefix + name;

    // The messages omit the value, because a URL can contain a password.
    private string? ReadEndpoint() =>
        Find(EndpointKey, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL") is not var (source, text) ? null
        : Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "", Query: "" } ? text
        : throw new ConfigException($"Invalid value for {source}: it must be http://HOST[:PORT] or https://HOST[:PORT], without credentials");

    private string ReadRegion() =>
        Find(RegionKey, "AWS_REGION", "AWS_DEFAULT_REGION") is not var (source, text) ? "us-east-1"
        : text.All(static c => char.IsAsciiLetterOrDigit(c) || c == '-') ? text
        : throw new ConfigException($"Invalid value for {source}: it must be the name of a region, such as eu-west-1");

    private (string Source, string Text)? Find(string key, params string[] variables)
    {
        if (_options.Setting(key) is { } configured)
            return ($"configuration {KeyOf(key)}", configured);
        foreach (var name in variables)
        {
            if (_variables(name)?.Trim() is { Length: > 0 } value)
                return (name, value);
        }
        return null;
    }

    private bool? ReadBoolean(string key) =>
        _options.Setting(key) is not { } text ? null
        : bool.TryParse(text, out var value) ? value
        : throw _options.Invalid(key, "it must be true or false");

    private TimeSpan ReadTimeout(string key) =>
        _options.Setting(key) is not { } text ? DefaultTimeout
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var ms) && ms > 0 ? TimeSpan.FromMilliseconds(Math.Min(ms, int.MaxValue))
        : throw _options.Invalid(key, "it must be a positive number of milliseconds");
}
