using System.Diagnostics;
using System.Globalization;
using Barnabas.Tests.Support.Processes;

namespace Barnabas.Broker.Tests.Telemetry.Comparison;

/// <summary>An Apache Kafka node whose MBeans can be read. Killed on disposal.</summary>
internal sealed class MBeanNode : IDisposable
{
    private const string Source = "tests/server/Barnabas.Broker.Tests/Telemetry/Comparison/MBeanNode.java";

    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-mbeans-").FullName;
    private readonly Process _process;
    private readonly Task<string> _errors;

    public MBeanNode(Dictionary<string, string> properties, string clusterId)
    {
        var file = Path.Combine(_directory, "server.properties");
        File.WriteAllLines(file, [.. properties.Select(pair => $"{pair.Key}={pair.Value}"), $"log.dirs={_directory}/data"]);
        var jars = Path.Combine(Distribution.ApacheKafka().Home, "libs", "*");
        string[] arguments = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m", "-cp", jars, Path.Combine(Repository.Root, Source), file, clusterId];
        _process = Process.Start(
            new ProcessStartInfo("java", arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        _errors = _process.StandardError.ReadToEndAsync();
    }

    /// <summary>Waits until the node has started, and returns its series as <c>name{a=1, b=2}</c> with sorted labels.</summary>
    public async Task<Dictionary<string, double>> ReadAsync()
    {
        await _process.StandardInput.WriteAsync('\n');
        Dictionary<string, double> series = [];
        while (await _process.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken) is { } line)
        {
            if (line == "END")
                return series;
            if (line.Split('\t') is [var name, var text] && double.TryParse(text, CultureInfo.InvariantCulture, out var value))
                series[name] = value;
        }
        throw new InvalidOperationException($"Apache Kafka exited: {await _errors}");
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        Directory.Delete(_directory, recursive: true);
    }
}
