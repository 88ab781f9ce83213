using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;
using Aspire.Hosting;

namespace Barnabas.Aspire.Hosting;

/// <summary>The .NET tool that belongs to this package. No other feed is queried, because anyone could publish a package named barnabas there.</summary>
/// <param name="Version">This package's version.</param>
/// <param name="Feed">The URL or directory that NuGet restored this package from.</param>
internal sealed record ToolPackage(string Version, string Feed)
{
    /// <summary>Reads the version and the feed from this package's directory in NuGet's global packages folder.</summary>
    /// <returns>Null if NuGet has not recorded the feed.</returns>
    public static ToolPackage? Read(string packageDirectory)
    {
        var file = new FileInfo(Path.Combine(packageDirectory, ".nupkg.metadata"));
        if (!file.Exists)
            return null;
        using var metadata = JsonDocument.Parse(File.ReadAllText(file.FullName));
        return metadata.RootElement.TryGetProperty("source", out var source) && source.GetString() is { Length: > 0 } feed
            ? new ToolPackage(file.Directory!.Name, feed)
            : null;
    }

    /// <summary>Runs <c>dotnet tool install</c>.</summary>
    /// <exception cref="DistributedApplicationException">The installation failed.</exception>
    public async Task InstallAsync(string directory, CancellationToken cancellationToken)
    {
        var dotnet = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") is { Length: > 0 } host ? host : "dotnet";
        var start = new ProcessStartInfo(dotnet, ["tool", "install", "barnabas", "--version", Version, "--source", Feed, "--tool-path", directory])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["DOTNET_NOLOGO"] = "1";
        using var process = Start(start);
        await using var killing = cancellationToken.Register(() => process.Kill(entireProcessTree: true));
        var output = await Task.WhenAll(process.StandardError.ReadToEndAsync(cancellationToken), process.StandardOutput.ReadToEndAsync(cancellationToken));
        await process.WaitForExitAsync(cancellationToken);
        if (process.ExitCode != 0)
        {
            var lines = string.Join('\n', output).Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            throw Failure(lines.FirstOrDefault($"dotnet exited with code {process.ExitCode}"));
        }
    }

    private Process Start(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception error)
        {
            throw Failure(error.Message);
        }
    }

    private DistributedApplicationException Failure(string reason) =>
        new($"Failed to install the .NET tool barnabas {Version} from {Feed}: {reason.TrimEnd('.')}.");
}
