using System.Diagnostics;
using System.Text.RegularExpressions;
using Barnabas.Server.Jvm;

namespace Barnabas.Server.Installing;

/// <summary>The environment that the overrides of a systemd unit give the service.</summary>
internal sealed partial class ServiceEnvironment
{
    private readonly OrderedDictionary<string, string> _variables = [];
    private readonly string _overrides;

    // False if the service has credentials, specifiers or escapes that only systemd can resolve.
    private readonly bool _isComplete;

    public ServiceEnvironment(string unit)
    {
        _overrides = unit + ".d";
        var files = Directory.Exists(_overrides)
            ? Directory.GetFiles(_overrides, "*.conf").Where(new HostState().Exists).Order(StringComparer.Ordinal).ToArray()
            : [];
        var settings = files.SelectMany(file => Assignments(Continuation().Replace(File.ReadAllText(file), " "))).ToList();
        _isComplete = !ValuesOf(key => OpaqueKey().IsMatch(key)).Any();
        foreach (var line in ValuesOf(key => key == "Environment"))
        {
            _isComplete &= !line.AsSpan().ContainsAny(@"%\") && !Quoted().Replace(line, "").AsSpan().ContainsAny("\"'");
            foreach (var (name, value) in Word().Matches(line).SelectMany(word => Assignments(Quoted().Replace(word.Value, "$1$2"))))
                _variables[name] = value;
        }
        Files = [.. ValuesOf(key => key == "EnvironmentFile").Select(file => file.TrimStart('-'))];
        foreach (
            var file in ValuesOf(key => key == "EnvironmentFile").Where(file => file[0] != '-' || file.AsSpan().ContainsAny("%*?") || Path.Exists(file[1..]))
        )
        {
            // The check runs as root, so it must not take variables such as LD_PRELOAD from another user.
            var isTrusted = HostState.IsRootOnly(file.TrimStart('-'));
            _isComplete &= isTrusted;
            foreach (var (name, text) in isTrusted ? Assignments(File.ReadAllText(file.TrimStart('-'))) : [])
            {
                var value = _variables[name] = text is ['"', .., '"'] or ['\'', .., '\''] ? text[1..^1] : text;
                _isComplete &= value is not ['"' or '\'', ..] && !value.Contains('\\', StringComparison.Ordinal);
            }
        }

        // An empty value resets the list.
        IEnumerable<string> ValuesOf(Func<string, bool> isKey) =>
            settings.Where(setting => isKey(setting.Name)).Select(setting => setting.Value).Reverse().TakeWhile(value => value.Length > 0).Reverse();
    }

    /// <summary>The environment files, which only systemd reads.</summary>
    public IReadOnlyList<string> Files { get; }

    /// <summary>Returns the paths that the node reads. Other JVM options, such as Java agents, have no effect on it.</summary>
    public IEnumerable<string> PathsOf(NodeSettings node) =>
        node.NamedPaths.Concat(SecretFiles(node)).Concat(JvmPaths(JvmSecurityProperties.KerberosConfig, "javax.net.ssl.trustStore")).Distinct();

    /// <summary>Returns the settings that need a restart to take effect. The node reloads key stores while it runs.</summary>
    public string Describe(NodeSettings node) =>
        $"{node}{string.Join('\n', _variables)}\n{string.Concat(SecretFiles(node).Where(File.Exists).Select(File.ReadAllText))}";

    /// <summary>Runs this release's startup validation in the service's environment.</summary>
    /// <returns>A warning if the validation is incomplete, or null.</returns>
    /// <exception cref="HostException">The configuration was rejected.</exception>
    public string? Validate(string launcher, NodeSettings node, params IEnumerable<string> overrides)
    {
        var (isValid, output) = Run(launcher, ["kafka-server-start", node.Path, "--check", .. overrides.SelectMany(one => (string[])["--override", one])]);
        if (isValid)
            return null;
        // The exit code of info is also 1 for a valid configuration whose directories are not formatted.
        if (
            _isComplete
            || (Run(launcher, ["kafka-storage", "info", "--config", node.Path]) is (false, var info) && !info.Contains("Found ", StringComparison.Ordinal))
        )
            throw new HostException($"The configuration was rejected: {output}");
        return "not done: The security settings and listener addresses were not validated. "
            + $"Only systemd can resolve the overrides in {_overrides}. Without them, the check reports: {output.ReplaceLineEndings(" ")}";
    }

    private static IEnumerable<(string Name, string Value)> Assignments(string text) =>
        Assignment().Matches(text).Select(match => (match.Groups[1].Value, match.Groups[2].Value.Trim()));

    private IEnumerable<string> SecretFiles(NodeSettings node) =>
        node
            .ProviderVariables.Select(variable => Directory.Exists(variable.Path) ? Path.Combine(variable.Path, variable.Key) : variable.Path)
            .Concat(JvmPaths(JvmSecurityProperties.LoginConfig));

    private IEnumerable<string> JvmPaths(params string[] names) =>
        names.Select(JvmOptions.Parse("kafka-server-start", _variables.GetValueOrDefault, File.ReadAllText).PathOf).OfType<string>().Where(Path.IsPathRooted);

    private (bool IsSuccess, string Output) Run(string launcher, IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(launcher, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment.Clear();
        start.Environment["PATH"] = Environment.GetEnvironmentVariable("PATH");
        foreach (var (name, value) in _variables)
            start.Environment[name] = value;
        var result = Process.RunAndCaptureText(start);
        return (result.ExitStatus.ExitCode == 0, (result.StandardOutput + result.StandardError).Trim());
    }

    [GeneratedRegex(@"^[ \t]*(\w+)[ \t]*=(.*)$", RegexOptions.Multiline)]
    private static partial Regex Assignment();

    [GeneratedRegex(@"(?<!^[ \t]*[#;].*)\\\r?\n", RegexOptions.Multiline)]
    private static partial Regex Continuation();

    [GeneratedRegex("^((Load|Set|Import)Credential|(Pass|Unset)Environment)")]
    private static partial Regex OpaqueKey();

    [GeneratedRegex("\"([^\"]*)\"|'([^']*)'")]
    private static partial Regex Quoted();

    [GeneratedRegex("(\"[^\"]*\"|'[^']*'|\\S)+")]
    private static partial Regex Word();
}
