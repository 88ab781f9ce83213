using Barnabas.Connect.Storage.Settings;
using Barnabas.Connect.Storage.Tests.Support;
using Barnabas.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Storage.Tests;

public sealed class NameNodeTests
{
    [Fact]
    public async Task A_name_service_fails_over_from_an_unreachable_and_from_a_standby_NameNode()
    {
        var (ports, active) = (new[] { FreePorts.Next(), FreePorts.Next(), FreePorts.Next() }, 2);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls([.. ports[1..].Select(port => $"http://127.0.0.1:{port}")]);
        await using var nameNodes = builder.Build();
        nameNodes.Run(context =>
        {
            var isActive = context.Connection.LocalPort == ports[active];
            context.Response.StatusCode = isActive ? 200 : 403;
            return context.Response.WriteAsync(
                isActive
                    ? $$$"""{"FileStatus":{"type":"FILE","length":{{{active}}}}}"""
                    : """{"RemoteException":{"exception":"StandbyException","message":"standby"}}"""
            );
        });
        await nameNodes.StartAsync();
        using var directory = new Datasets();
        await WriteAsync("core-site.xml", ("fs.defaultFS", "hdfs://${service}"), ("service", "lake"));
        await WriteAsync(
            "hdfs-site.xml",
            [
                ("dfs.nameservices", "lake"),
                ("dfs.ha.namenodes.lake", "n0, n1,n2"),
                .. ports.Select((port, n) => ($"dfs.namenode.http-address.lake.n{n}", $"127.0.0.1:{port}")),
            ]
        );

        using var store = Servers.Open(SinkFlavor.Hdfs, ["store.url=", $"hadoop.conf.dir={directory.Root}"]);
        Assert.Equal(2, await store.SizeAsync("a", default));
        active = 1;
        Assert.Equal(1, await store.SizeAsync("a", default));

        Task WriteAsync(string name, params (string Name, string Value)[] properties) =>
            File.WriteAllTextAsync(
                Path.Join(directory.Root, name),
                $"<configuration>{string.Concat(properties.Select(pair => $"<property><name>{pair.Name}</name><value>{pair.Value}</value></property>"))}</configuration>"
            );
    }
}
