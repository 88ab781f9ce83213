using System.Globalization;
using System.Runtime.CompilerServices;
using Barnabas.Broker.Tiering;
using Barnabas.Configuration;
using Barnabas.ObjectStores;
using Barnabas.ObjectStores.S3;
using Barnabas.Tiering.Stores;
using Microsoft.Extensions.Logging;

namespace Barnabas.Server;

/// <summary>
/// Opens the bucket of tiered storage with the keys of Aiven's plugin, or else with the standard AWS environment variables. The plugin has no keys for
/// server-side encryption, so those are named as in the S3 sink.
/// </summary>
internal sealed class TieredBucket(RemoteStorageOptions options, Func<string, string?> variables)
{
    private const string EndpointKey = "storage.s3.endpoint.url";
    private const string RegionKey = "storage.s3.region";
    private const string StorageClassKey = "storage.s3.storage.class";
    private const string PartSizeKey = "storage.s3.multipart.upload.part.size";
    private const string EncryptionKey = "storage.s3.ssea.name";
    private const string KmsKey = "storage.s3.sse.kms.key.id";
    private const string ChecksumKey = "storage.aws.checksum.check.enabled";
    private const string IdKey = "storage.aws.access.key.id";
    private const string SecretKey = "storage.aws.secret.access.key";
    private const string TokenKey = "storage.aws.session.token";
    private const string FileKey = "storage.aws.credentials.file";
    private const string ProviderKey = "storage.aws.credentials.provider.class";
    private const int Retries = 2;

    /// <summary>Creates the store of a location that is a bucket, without sending a request. Not inlined, so that only this call loads the SDK.</summary>
    /// <param name="options">The location and its settings.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">Receives retries and slow uploads.</param>
    /// <param name="readRetryTime">The time for which a read is retried after a transient failure; null for a few seconds.</param>
    /// <exception cref="ConfigException">A setting is invalid.</exception>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static IRemoteStore Open(RemoteStorageOptions options, TimeProvider time, ILogger logger, TimeSpan? readRetryTime = null) =>
        RemoteStore.OfBucket(new S3Store(new TieredBucket(options, Environment.GetEnvironmentVariable).ReadOptions(readRetryTime), time, logger));

    /// <exception cref="ConfigException">A setting is invalid.</exception>
    public S3Options ReadOptions(TimeSpan? readRetryTime = null)
    {
        // Uploads are always verified.
        if (ReadBoolean(ChecksumKey) == false)
            options.MarkIneffective(ChecksumKey);
        var endpoint = ReadEndpoint();
        return new()
        {
            Bucket = options.Bucket ?? throw new InvalidOperationException("The location is not a bucket."),
            Region = ReadRegion(),
            Credentials = ReadCredentials(),
            Names = new(
                $"{KeyOf(EndpointKey)} or AWS_ENDPOINT_URL",
                $"{KeyOf(RegionKey)} or AWS_REGION",
                KeyOf(EncryptionKey),
                KeyOf(KmsKey),
                KeyOf(StorageClassKey)
            ),
            ServiceUrl = endpoint,
            UsesPathStyle = ReadBoolean("storage.s3.path.style.access.enabled") ?? endpoint is not null,
            ChecksCertificate = ReadBoolean("storage.aws.certificate.check.enabled") ?? true,
            Retries = Retries,
            ReadRetryTime = readRetryTime ?? S3Options.BriefRetryTime,
            StartTimeout = ReadTimeout("storage.s3.api.call.timeout") ?? Timeout.InfiniteTimeSpan,
            StallTimeout = ReadTimeout("storage.s3.api.call.attempt.timeout") ?? StallHandler.DefaultTimeout,
            SendsDigest = ReadBoolean("storage.s3.legacy.md5.plugin.enabled") ?? false,
            PartBytes = ReadPartSize(),
            Encryption = ReadEncryption(),
            KmsKey = options.Setting(KmsKey),
            StorageClass = options.Setting(StorageClassKey) is not ("GLACIER" or "DEEP_ARCHIVE") and var name
                ? name
                : throw options.Invalid(StorageClassKey, "objects of this class cannot be read until they are restored. Use STANDARD_IA or GLACIER_IR"),
        };
    }

    // A properties file with the keys of the settings, in the format of Aiven's plugin.
    private static (string, string, string?) ReadKeys(string path)
    {
        var properties = PropertiesFile.ReadLeniently(path);
        return Find(IdKey) is { } id && Find(SecretKey) is { } secret
            ? (id, secret, Find(TokenKey))
            : throw new InvalidDataException($"{path} must contain aws.access.key.id and aws.secret.access.key");

        string? Find(string key) => ValueOf("rsm.config." + key) ?? ValueOf(key["storage.".Length..]);

        string? ValueOf(string key) => properties.Where(entry => entry.Key == key).Select(entry => entry.Value.Trim()).LastOrDefault(value => value.Length > 0);
    }

    private string KeyOf(string name) => options.SettingsPrefix + name;

    private S3CredentialSource ReadCredentials()
    {
        var (id, secret, token) = (options.Setting(IdKey), options.Setting(SecretKey), options.Setting(TokenKey));
        var (file, provider, keys) = (options.Setting(FileKey), options.Setting(ProviderKey), $"{KeyOf(IdKey)} and {KeyOf(SecretKey)}");
        if ((id ?? secret ?? token) is not null && (id is null || secret is null))
            throw new ConfigException($"{keys} must be set together");
        if (((string?[])[id, file, provider]).Count(static value => value is not null) > 1)
            throw new ConfigException($"Set only one of {KeyOf(IdKey)}, {KeyOf(FileKey)} and {KeyOf(ProviderKey)}");
        if (id is not null)
            return S3CredentialSource.OfKeys(() => (id, secret!, token), $"Check {keys}");
        if (file is not null)
            return S3CredentialSource.OfKeys(() => ReadKeys(file), $"Check {KeyOf(FileKey)} and the keys in that file");
        if (provider is null)
            return S3CredentialSource.OfDefaultChain($"Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or {keys}, or give this machine an IAM role");
        const string supported = "only the AWS SDK's default, environment, profile, container, instance and web identity providers are supported";
        return S3CredentialSource.OfProvider(provider, $"Check {KeyOf(ProviderKey)} and the credentials that it reads")
            ?? throw options.Invalid(ProviderKey, supported);
    }

    private string? ReadEncryption() =>
        (options.Setting(EncryptionKey), options.Setting(KmsKey)) switch
        {
            (null, null) => null,
            (null, _) => "aws:kms",
            ("AES256", not null) => throw options.Invalid(EncryptionKey, $"{KeyOf(KmsKey)} needs aws:kms or aws:kms:dsse"),
            (("AES256" or "aws:kms" or "aws:kms:dsse") and var name, _) => name,
            _ => throw options.Invalid(EncryptionKey, "it must be AES256, aws:kms or aws:kms:dsse"),
        };

    private int ReadPartSize() =>
        options.Setting(PartSizeKey) is not { } text ? S3Options.DefaultPartBytes
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes) && bytes >= S3Options.MinPartBytes ? bytes
        : throw options.Invalid(PartSizeKey, $"it must be a number of bytes from {S3Options.MinPartBytes} to {int.MaxValue}");

    // The messages omit the value, because a URL can contain a password.
    private string? ReadEndpoint() =>
        Find(EndpointKey, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL") is not var (source, text) ? null
        : Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "", Query: "" } ? text
        : throw new ConfigException($"Invalid value for {source}: it must be http://HOST[:PORT] or https://HOST[:PORT], without credentials");

    private string ReadRegion() =>
        Find(RegionKey, "AWS_REGION", "AWS_DEFAULT_REGION") is not var (source, text) ? "us-east-1"
        : text.All(static c => char.IsAsciiLetterOrDigit(c) || c == '-') ? text
        : throw new ConfigException($"Invalid value for {source}: it must be the name of a region, such as eu-west-1");

    private (string Source, string Text)? Find(string key, params string[] names)
    {
        if (options.Setting(key) is { } configured)
            return ($"configuration {KeyOf(key)}", configured);
        foreach (var name in names)
        {
            if (variables(name)?.Trim() is { Length: > 0 } value)
                return (name, value);
        }
        return null;
    }

    private bool? ReadBoolean(string key) =>
        options.Setting(key) is not { } text ? null
        : bool.TryParse(text, out var value) ? value
        : throw options.Invalid(key, "it must be true or false");

    private TimeSpan? ReadTimeout(string key) =>
        options.Setting(key) is not { } text ? null
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var ms) && ms > 0 ? TimeSpan.FromMilliseconds(Math.Min(ms, int.MaxValue))
        : throw options.Invalid(key, "it must be a positive number of milliseconds");
}
