using Barnabas.Configuration;
using Barnabas.Connect.Config;
using Barnabas.Connect.Storage.Stores;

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

    /// <summary>Returns a function that opens the store.</summary>
    /// <exception cref="ConfigException">The settings are invalid.</exception>
    public static Func<TimeProvider, IFileStore> Parse(SinkFlavor flavor, ConfigValues values, FileLayout layout)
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
            return _ => new LocalStore(url.LocalPath);
        }

        return flavor == SinkFlavor.S3 ? ParseS3(url, values) : ParseHdfs(key, url, values, layout);
    }

    private static Func<TimeProvider, IFileStore> ParseS3(Uri? url, ConfigValues values)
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
        return time => new S3Store(values, time);
    }

    private static Func<TimeProvider, IFileStore> ParseHdfs(string key, Uri? url, ConfigValues values, FileLayout layout)
    {
        if (url is not { Scheme: "hdfs" or "webhdfs" or "swebhdfs", Host.Length: > 0 })
            throw new ConfigException(key, url, "Expected hdfs://host:port, webhdfs://host:port, swebhdfs://host:port or file:///path");
        var port = url.Scheme == "hdfs" || url.Port < 0 ? values.GetInt("hdfs.http.port") : url.Port;
        var root = new Uri($"{(url.Scheme == "swebhdfs" ? "https" : "http")}://{url.Host}:{port}{url.AbsolutePath}");
        var user = values.FindString("hdfs.user") ?? Environment.GetEnvironmentVariable("HADOOP_USER_NAME") ?? Environment.UserName;
        return time => new WebHdfsStore(root, user, layout, time);
    }
}
