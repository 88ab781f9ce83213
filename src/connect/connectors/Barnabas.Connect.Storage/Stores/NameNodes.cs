using Barnabas.Connect.Errors;
using Barnabas.Connect.Storage.Settings;

namespace Barnabas.Connect.Storage.Stores;

/// <summary>Finds the HTTP addresses of the NameNodes of an HDFS URL. Performs no I/O.</summary>
internal static class NameNodes
{
    /// <exception cref="ConnectException">The configuration names no HDFS file system.</exception>
    public static Uri DefaultFileSystem(HadoopConfiguration hadoop) =>
        Uri.TryCreate(hadoop.Find("fs.defaultFS") ?? hadoop.Find("fs.default.name"), UriKind.Absolute, out var url)
        && url is { Scheme: "hdfs", Host.Length: > 0 }
            ? url
            : throw new ConnectException("hdfs.url is unset, and fs.defaultFS in hadoop.conf.dir is not an hdfs URL.");

    /// <summary>Returns one address for each NameNode, each with the URL's path.</summary>
    /// <param name="url">The file system, whose host is a NameNode or a name service.</param>
    /// <param name="hadoop">Hadoop's configuration.</param>
    /// <param name="httpPort">The value of <c>hdfs.http.port</c>.</param>
    /// <param name="isPortExplicit">Whether that port takes precedence over the configuration of a single NameNode.</param>
    /// <exception cref="ConnectException">The configuration is incomplete, or requires Kerberos.</exception>
    public static List<Uri> Resolve(Uri url, HadoopConfiguration hadoop, int httpPort, bool isPortExplicit)
    {
        if ("kerberos".Equals(hadoop.Find("hadoop.security.authentication"), StringComparison.OrdinalIgnoreCase))
            throw new ConnectException("hadoop.conf.dir sets hadoop.security.authentication=kerberos, but only simple authentication is available.");
        var scheme = url.Scheme == "swebhdfs" || (url.Scheme == "hdfs" && hadoop.Find("dfs.http.policy") == "HTTPS_ONLY") ? "https" : "http";
        var addressKey = $"dfs.namenode.{scheme}-address";
        if (!hadoop.FindList("dfs.nameservices").Contains(url.Host, StringComparer.OrdinalIgnoreCase))
        {
            var port =
                url.Scheme != "hdfs" && url.Port >= 0 ? url.Port
                : isPortExplicit ? httpPort
                : AddressOf(addressKey)?.Port ?? httpPort;
            return [Root(url.Host, port)];
        }
        var ids = hadoop.FindList($"dfs.ha.namenodes.{url.Host}");
        return [.. ids.Select(id => $"{url.Host}.{id}").DefaultIfEmpty(url.Host).Select(OfNameService)];

        // A wildcard address is only the one to which the NameNode binds.
        Uri OfNameService(string node)
        {
            var http = AddressOf($"{addressKey}.{node}");
            var host = http is { Host: not ("0.0.0.0" or "[::]") } ? http.Host : AddressOf($"dfs.namenode.rpc-address.{node}")?.Host;
            return Root(host ?? throw new ConnectException($"hadoop.conf.dir has no host in {addressKey}.{node}."), http?.Port ?? httpPort);
        }

        Uri? AddressOf(string key) => Uri.TryCreate($"tcp://{hadoop.Find(key)}", UriKind.Absolute, out var address) && address.Port > 0 ? address : null;

        Uri Root(string host, int port) => new($"{scheme}://{host}:{port}{url.AbsolutePath}");
    }
}
