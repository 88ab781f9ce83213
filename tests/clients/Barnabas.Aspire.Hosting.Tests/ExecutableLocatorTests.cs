using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Aspire.Hosting.Tests;

/// <summary>The installation from a feed that has the tool is in Interop's AspirePackageTests.</summary>
public sealed class ExecutableLocatorTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-aspire-").FullName;
    private readonly Workspace _workspace;

    public ExecutableLocatorTests() => _workspace = new Workspace(_directory);

    private string SearchPath => Path.Combine(_directory, "bin");

    [Fact]
    public async Task LocateAsync_prefers_the_installed_tool_to_PATH_and_does_not_query_the_feed()
    {
        var installed = CreateFile("tools/1.2.3/barnabas");
        var onPath = CreateFile("bin/barnabas");
        Assert.Equal(installed, await LocateAsync(new ToolPackage("1.2.3", Path.Combine(_directory, "missing"))));
        Assert.Equal(onPath, await LocateAsync(null));
    }

    [Fact]
    public async Task LocateAsync_falls_back_to_PATH_if_the_feed_lacks_the_tool_and_otherwise_names_the_remedy()
    {
        var tool = new ToolPackage("1.2.3", Directory.CreateDirectory(Path.Combine(_directory, "feed")).FullName);
        var error = await Assert.ThrowsAsync<DistributedApplicationException>(() => LocateAsync(tool));
        Assert.StartsWith($"Failed to install the .NET tool barnabas 1.2.3 from {tool.Feed}: ", error.Message, StringComparison.Ordinal);
        Assert.Contains("not on PATH either. Install Barnabas with \"dotnet tool install", error.Message, StringComparison.Ordinal);

        var onPath = CreateFile("bin/barnabas");
        Assert.Equal(onPath, await LocateAsync(tool));
    }

    [Fact]
    public void Resolve_searches_a_name_on_PATH_and_a_relative_path_in_the_base_directory()
    {
        var locator = new ExecutableLocator(_workspace, null, SearchPath);
        Assert.Equal(CreateFile("bin/barnabas-next"), locator.Resolve("barnabas-next", _directory));
        Assert.Equal(CreateFile("kafka/barnabas"), locator.Resolve("../kafka/barnabas", Path.Combine(_directory, "host")));
        Assert.Contains("other is not on PATH", Assert.Throws<DistributedApplicationException>(() => locator.Resolve("other", _directory)).Message);
    }

    [Fact]
    public void ToolPackage_Read_returns_the_version_and_the_feed_that_NuGet_recorded()
    {
        var package = Path.Combine(_directory, "1.2.3.4");
        Assert.Null(ToolPackage.Read(package));
        var metadata = CreateFile("1.2.3.4/.nupkg.metadata");
        File.WriteAllText(metadata, """{ "version": 2, "source": null }""");
        Assert.Null(ToolPackage.Read(package));
        File.WriteAllText(metadata, new JsonObject { ["source"] = _directory }.ToJsonString());
        Assert.Equal(new ToolPackage("1.2.3.4", _directory), ToolPackage.Read(package));
    }

    public void Dispose()
    {
        _workspace.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private Task<string> LocateAsync(ToolPackage? tool) =>
        new ExecutableLocator(_workspace, tool, SearchPath).LocateAsync(NullLogger.Instance, TestContext.Current.CancellationToken);

    private string CreateFile(string name)
    {
        var file = new FileInfo(Path.GetFullPath(name, _directory));
        file.Directory!.Create();
        file.Create().Dispose();
        return file.FullName;
    }
}
