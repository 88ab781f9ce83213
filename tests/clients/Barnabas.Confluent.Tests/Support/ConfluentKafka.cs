using System.Diagnostics;
using Barnabas.Confluent.Tests.Support;

[assembly: AssemblyFixture(typeof(ConfluentKafka))]

namespace Barnabas.Confluent.Tests.Support;

/// <summary>
/// Compiles the test programs against the real Confluent.Kafka, using the librdkafka package from the <c>nuget</c> directory of BARNABAS_PEERS. Built on first
/// use and deleted after the last test.
/// </summary>
public sealed class ConfluentKafka : IDisposable
{
    private const string Project = """
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup>
            <OutputType>Exe</OutputType>
            <TargetFramework>net11.0</TargetFramework>
            <RuntimeIdentifier>linux-x64</RuntimeIdentifier>
            <SelfContained>false</SelfContained>
            <ImplicitUsings>enable</ImplicitUsings>
            <Nullable>enable</Nullable>
            <InvariantGlobalization>true</InvariantGlobalization>
            <NuGetAudit>false</NuGetAudit>
            <RestoreAdditionalProjectSources>SOURCE</RestoreAdditionalProjectSources>
          </PropertyGroup>
          <ItemGroup>
            <PackageReference Include="Confluent.Kafka" Version="2.15.1" />
            <Compile Include="SOURCES/*.cs" />
          </ItemGroup>
        </Project>
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("barnabas-confluent-kafka-");
    private readonly Lazy<Task<string>> _assemblies;

    public ConfluentKafka() => _assemblies = new(BuildAsync);

    private static string Source => Path.Combine(Environment.GetEnvironmentVariable("BARNABAS_PEERS") ?? "", "nuget");

    /// <summary>Returns the build output directory. Skips the calling test if the programs cannot be built.</summary>
    public async Task<string> FolderAsync()
    {
        Assert.SkipUnless(Directory.Exists(Source), "BARNABAS_PEERS has no nuget directory with librdkafka.redist: Confluent.Kafka cannot run");
        return await _assemblies.Value;
    }

    /// <summary>Runs a program.</summary>
    /// <returns>The program's output.</returns>
    public async Task<string> RunAsync(string program, string bootstrapServers) =>
        await RunAsync("dotnet", [Path.Combine(await FolderAsync(), "programs.dll"), bootstrapServers, program]);

    public void Dispose() => _folder.Delete(recursive: true);

    private async Task<string> BuildAsync()
    {
        var folder = _folder.FullName;
        var project = Project
            .Replace("SOURCES", Path.Combine(AppContext.BaseDirectory, "Programs"), StringComparison.Ordinal)
            .Replace("SOURCE", Path.GetFullPath(Source), StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(folder, "programs.csproj"), project);
        await File.WriteAllTextAsync(Path.Combine(folder, "Main.cs"), "Programs.Scenarios.All[args[1]](args[0], new Programs.Notebook(Console.Out));");
        var output = Path.Combine(folder, "out");
        await RunAsync("dotnet", ["build", folder, "-c", "Release", "-o", output, "-v", "q", "-nologo"]);
        return output;
    }

    private static async Task<string> RunAsync(string command, IReadOnlyList<string> arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(command, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        try
        {
            var errors = process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
            var output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
            await process.WaitForExitAsync(TestContext.Current.CancellationToken);
            Assert.True(process.ExitCode == 0, $"{command} {string.Join(' ', arguments)} exited with code {process.ExitCode}:\n{output}\n{await errors}");
            return output;
        }
        finally
        {
            if (!process.HasExited)
                process.Kill(entireProcessTree: true);
        }
    }
}
