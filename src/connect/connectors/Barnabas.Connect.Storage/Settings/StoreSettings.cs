using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Storage.Stores;
using Barnabas.ObjectStores;
using Barnabas.ObjectStores.S3;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Storage.Settings;

/// <summary>Validates the address of a store without connecting to it.</summary>
internal static class StoreSettings
{
    private const string Hidden = "[hidden]";

    private static readonly string[] CannedAcls =
    [
        "private",
        "public-read",
        "public-read-write",
        "authenticated-read",
        "aws-exec-read",
        "bucket-owner-read",
        "bucket-owner-full-control",
        "log-delivery-write",
    ];

    /// <exception cref="ConfigException">The settings are invalid.</exception>
    public static StoreAddress Parse(SinkFlavor flavor, ConfigValues values, FileLayout layout)
    {
        var key = flavor == SinkFlavor.Hdfs && string.IsNullOrEmpty(values.FindString("store.url")) ? "hdfs.url" : "store.url";
        var text = values.FindString(key);
        Uri? url = null;

        // The value is not repeated, because it may contain a password.
        if (!string.IsNullOrEmpty(text) && (!Uri.TryCreate(text, UriKind.Absolute, out url) || url.UserInfo + url.Query + url.Fragment != ""))
            throw new ConfigException(key, Hidden, "Expected one absolute URL without a user, a query or a fragment");
        if (url is { IsFile: true })
        {
            if (url.Host.Length > 0)
                throw new ConfigException(key, text, "A file URL needs three slashes and an absolute path, such as file:///data/lake");
            return new((_, _) => DirectoryStore.OfLocal(url.LocalPath), () => $"file://{url.LocalPath.TrimEnd('/')}");
        }

        return flavor == SinkFlavor.S3 ? ParseS3(url, values) : ParseHdfs(key, url, values, layout);
    }

    private static StoreAddress ParseS3(Uri? url, ConfigValues values)
    {
        if (url is { Scheme: not ("http" or "https") })
            throw new ConfigException("store.url", url, "Expected an http, https or file URL");
        if (values.FindString("s3.bucket.name") is not { Length: > 0 } bucket || bucket.Contains('/'))
            throw new ConfigException("s3.bucket.name", values.FindString("s3.bucket.name"), "A bucket name is required. Put a key prefix in topics.dir");
        if (!values.GetString("s3.region").All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_'))
            throw new ConfigException("s3.region", values.GetString("s3.region"), "Expected a region name such as us-west-2");
        if (string.IsNullOrEmpty(values.FindString("aws.access.key.id")) != string.IsNullOrEmpty(values.FindString("aws.secret.access.key")))
            throw new ConfigException("aws.secret.access.key", Hidden, "Set both aws.access.key.id and aws.secret.access.key, or neither");
        if (!string.IsNullOrEmpty(values.FindString("s3.sse.kms.key.id")) && values.FindString("s3.ssea.name") != "aws:kms")
            throw new ConfigException("s3.ssea.name", values.FindString("s3.ssea.name"), "s3.sse.kms.key.id needs aws:kms");
        if (values.FindString("s3.acl.canned") is { Length: > 0 } acl && !CannedAcls.Contains(acl))
            throw new ConfigException("s3.acl.canned", acl, $"Expected one of {string.Join(", ", CannedAcls)}");
        const string role = "s3.credentials.provider.sts.role.";
        var assumesRole = UnsupportedKeys.SimpleName(Find(UnsupportedKeys.ProviderKey) ?? "") == UnsupportedKeys.AssumeRoleProvider;
        if (assumesRole && Find(role + "arn") is null)
            throw new ConfigException(role + "arn", null, $"{UnsupportedKeys.AssumeRoleProvider} needs a role");
        const string keys = "aws.access.key.id and aws.secret.access.key";
        var credentials = Find("aws.access.key.id") is { } id
            ? S3CredentialSource.OfKeys(() => (id, values.GetString("aws.secret.access.key"), null), $"Check {keys}")
            : S3CredentialSource.OfDefaultChain($"Set {keys}, or give the worker credentials through its environment or an IAM role");
        var options = new S3Options
        {
            Bucket = bucket,
            Region = values.GetString("s3.region"),
            ServiceUrl = Find("store.url"),
            UsesPathStyle = values.GetBoolean("s3.path.style.access.enabled"),
            Retries = values.GetInt("s3.part.retries"),
            SendsDigest = values.GetBoolean("s3.send.digest"),
            Encryption = Find("s3.ssea.name"),
            KmsKey = Find("s3.sse.kms.key.id"),
            CannedAcl = Find("s3.acl.canned"),
            Credentials = assumesRole
                ? credentials.AssumeRole(Find(role + "arn")!, values.GetString(role + "session.name"), Find(role + "external.id"))
                : credentials,
            Names = new("store.url", "s3.region", "s3.ssea.name", "s3.sse.kms.key.id"),
            SignsPayloads = true,
            IsDeleteOptional = true,
        };
        return new((time, logger) => new S3Store(options, time, logger), () => $"s3a://{bucket}");

        string? Find(string name) => values.FindString(name) is { Length: > 0 } value ? value : null;
    }

    private static StoreAddress ParseHdfs(string key, Uri? url, ConfigValues values, FileLayout layout)
    {
        var directory = values.FindString("hadoop.conf.dir") is { Length: > 0 } given ? given : null;
        if (url is not { Scheme: "hdfs" or "webhdfs" or "swebhdfs", Host.Length: > 0 } && (url is not null || directory is null))
            throw new ConfigException(key, url, "Expected hdfs://host:port, webhdfs://host:port, swebhdfs://host:port or file:///path");
        var user = values.FindString("hdfs.user") ?? Environment.GetEnvironmentVariable("HADOOP_USER_NAME") ?? Environment.UserName;
        // The files are read when a task starts, because the worker that validates may not have them.
        var files = new Lazy<HadoopConfiguration>(() => HadoopConfiguration.Read(directory, "core-site.xml", "hdfs-site.xml"));
        return new(
            (time, _) =>
                new WebHdfsStore(NameNodes.Resolve(Root(), files.Value, values.GetInt("hdfs.http.port"), values.IsGiven("hdfs.http.port")), user, layout, time),
            () => Uri.UnescapeDataString(Root().OriginalString).TrimEnd('/')
        );

        Uri Root() => url ?? NameNodes.DefaultFileSystem(files.Value);
    }
}

/// <summary>A store that has not been opened.</summary>
/// <param name="Open">Opens the store.</param>
/// <param name="HadoopUrl">Returns the root as Hadoop's file systems address it, without a trailing slash.</param>
internal sealed record StoreAddress(Func<TimeProvider, ILogger, IFileStore> Open, Func<string> HadoopUrl);
