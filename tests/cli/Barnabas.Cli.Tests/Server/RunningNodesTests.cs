using Barnabas.Server;

namespace Barnabas.Cli.Tests.Server;

public sealed class RunningNodesTests : IDisposable
{
    private readonly DirectoryInfo _process = Directory.CreateTempSubdirectory();

    public RunningNodesTests()
    {
        File.WriteAllText(Path.Combine(_process.FullName, "cmdline"), "barnabas\0kafka-server-start\0s1/server.properties\0");
        File.CreateSymbolicLink(Path.Combine(_process.FullName, "exe"), "/opt/barnabas/libexec/barnabas");
        File.CreateSymbolicLink(Path.Combine(_process.FullName, "cwd"), "/srv");
    }

    public void Dispose() => _process.Delete(recursive: true);

    [Fact]
    public void A_node_is_found_by_its_executable()
    {
        Assert.Equal(new RunningNode(7, "/srv/s1/server.properties", false), RunningNodes.Inspect(_process.FullName, 7, ["/opt/barnabas/"]));
        Assert.Null(RunningNodes.Inspect(_process.FullName, 7, ["/opt/other/"]));
    }

    [Theory]
    [InlineData("cmdline")]
    [InlineData("exe")]
    [InlineData("cwd")]
    public void A_node_that_exits_during_the_search_is_skipped(string missing)
    {
        File.Delete(Path.Combine(_process.FullName, missing));
        Assert.Null(RunningNodes.Inspect(_process.FullName, 7, ["/opt/barnabas/"]));
    }
}
