using System.Collections;
using System.Text.RegularExpressions;
using Barnabas.Configuration;
using Barnabas.Configuration.Brokers;
using Barnabas.Transport.Reach;

namespace Barnabas.Server.Container;

/// <summary>The variables, mounts and files of the container that a node starts in.</summary>
/// <param name="Variables">The environment variables.</param>
/// <param name="Mounts">The mount points.</param>
/// <param name="Exists">Returns whether a file or directory exists.</param>
/// <param name="ReadFile">Returns the text of a file.</param>
internal sealed partial record ContainerHost(
    IReadOnlyDictionary<string, string> Variables,
    IReadOnlyList<string> Mounts,
    Predicate<string> Exists,
    Func<string, string> ReadFile
)
{
    private const string MountTable = "/proc/self/mounts";

    /// <summary>The host name.</summary>
    public string Name { get; init; } = "localhost";

    /// <summary>Takes the name of a variable and the shell command in it, and returns the command's output.</summary>
    public Func<string, string, string> RunCommand { get; init; } = ShellCommand.Run;

    /// <summary>Returns the text of a properties file, which may be ISO-8859-1.</summary>
    public Func<string, string> ReadProperties
    {
        get => field ?? ReadFile;
        init;
    }

    /// <summary>Returns the paths of a directory's subdirectories.</summary>
    public Func<string, IEnumerable<string>> ListDirectories { get; init; } = _ => [];

    /// <summary>The variables without service links.</summary>
    public IEnumerable<KeyValuePair<string, string>> Settings => Variables.Where(pair => !IsServiceLink(pair.Key, pair.Value));

    public static ContainerHost OfProcess() =>
        new(
            Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().ToDictionary(entry => (string)entry.Key, entry => (string?)entry.Value ?? ""),
            File.Exists(MountTable) ? [.. File.ReadLines(MountTable).Select(line => line.Split(' ')[1].Replace(@"\040", " ", StringComparison.Ordinal))] : [],
            Path.Exists,
            path => TextInput.ReadFile(path)
        )
        {
            Name = LocalHost.Name,
            ReadProperties = PropertiesFile.ReadText,
            ListDirectories = Directory.EnumerateDirectories,
        };

    /// <summary>The container of this process, or null if it does not run in the Barnabas image.</summary>
    public static ContainerHost? OfImage() => LocalNetwork.OfProcess.IsImage ? OfProcess() : null;

    /// <summary>Reads the file that a variable names, without its final line break.</summary>
    /// <exception cref="HostException">The file cannot be read.</exception>
    public string ReadSecret(string variable, string path)
    {
        try
        {
            return ReadFile(path).TrimEnd('\n', '\r');
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The path is omitted because the variable may hold the password itself by mistake.
            var reason = error is UnauthorizedAccessException ? "is not readable by this user" : "does not exist or cannot be read";
            throw new HostException($"The file that {variable} names {reason}");
        }
    }

    // Kubernetes and Docker links define these for every service that the container can reach.
    private static bool IsServiceLink(string name, string value) =>
        ServiceLinkVariable().IsMatch(name) || (name.EndsWith("_PORT", StringComparison.Ordinal) && value.Contains("://", StringComparison.Ordinal));

    [GeneratedRegex(@"_SERVICE_HOST$|_SERVICE_PORT(_|$)|_PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$")]
    private static partial Regex ServiceLinkVariable();
}
