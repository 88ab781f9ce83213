using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;

namespace Barnabas.Tests.Support.Processes;

/// <summary>
/// The cluster of docs/security-tutorial.md: one Bash shell that has run the page's blocks, with free ports in place of the documented ones.
/// The shell stays open, so tests can call the page's functions. Not thread-safe. Disposing it kills all processes.
/// </summary>
public sealed partial class TutorialCluster : IDisposable
{
    private const string Finished = "block finished";

    private readonly Dictionary<int, int> _ports = [];
    private readonly PrintingProcess _shell = new("bash");

    public string Directory { get; } = System.IO.Directory.CreateTempSubdirectory("barnabas-secured-").FullName;

    public int[] ClientPorts => [_ports[9092], _ports[9093], _ports[9094]];

    public int[] InternalPorts => [_ports[9192], _ports[9193], _ports[9194]];

    public int[] ControllerPorts => [_ports[9292], _ports[9293], _ports[9294]];

    public int ConnectPort => _ports[8443];

    public int ConsolePort => _ports[8080];

    public IEnumerable<int> AllPorts => _ports.Values;

    public async Task StartAsync()
    {
        // A command that fails ends the shell, which then prints the logs and kills its jobs.
        await _shell.WriteLineAsync(
            $"""
            cd '{Directory}'; PATH='{Distribution.Barnabas.Home}/bin':$PATH; export LOG_DIR=$PWD/logs no_proxy=localhost
            trap 'tail -n 8 */output.log >&2; kill -9 $(jobs -p)' EXIT; set -e
            """
        );
        var page = await File.ReadAllTextAsync(Path.Combine(Distribution.Checkout, "docs", "security-tutorial.md"));
        foreach (Match block in ShellBlock().Matches(page))
            await RunAsync(DocumentedPort().Replace(block.Groups[1].Value, port => $"{FreePortFor(int.Parse(port.Value, CultureInfo.InvariantCulture))}"));
    }

    /// <summary>Runs commands in the tutorial's shell and returns their output. Fails if a command fails.</summary>
    public async Task<string> RunAsync(string commands)
    {
        var first = _shell.Lines.Count;
        await File.WriteAllTextAsync(PathOf("block.sh"), commands + "\n");
        await _shell.WriteLineAsync($". ./block.sh < /dev/null; echo; echo {Finished}");
        await _shell.WaitForAsync(line => line == Finished);
        return string.Join('\n', _shell.Lines[first..^1]).Trim();
    }

    public string PathOf(string name) => Path.Combine(Directory, name);

    public string PasswordOf(string user) => File.ReadAllText(PathOf($"{user}.password")).Trim();

    public X509Certificate2 CertificateOf(string name) => X509Certificate2.CreateFromPemFile(PathOf($"tls/{name}.pem"));

    /// <summary>A chain policy that trusts only the tutorial's CA.</summary>
    public X509ChainPolicy TrustPolicy() =>
        new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { X509CertificateLoader.LoadCertificateFromFile(PathOf("tls/ca.crt")) },
            RevocationMode = X509RevocationMode.NoCheck,
        };

    public void Dispose()
    {
        _shell.Dispose();
        System.IO.Directory.Delete(Directory, recursive: true);
    }

    private int FreePortFor(int documented) => _ports.TryGetValue(documented, out var port) ? port : _ports[documented] = FreePorts.Next();

    [GeneratedRegex(@"^```sh\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex ShellBlock();

    [GeneratedRegex(@"\b(9[0-2]9[2-4]|8080|8443)\b")]
    private static partial Regex DocumentedPort();
}
