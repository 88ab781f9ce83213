using Barnabas.Server.Processes;

namespace Barnabas.Trogdor.Workloads;

/// <summary>Finds processes in /proc by the text that <c>jcmd</c> would list for them: the main class and its arguments, without JVM options.</summary>
internal static class ProcessFinder
{
    private static readonly string[] JavaOptionsWithValue =
    [
        "-cp",
        "-classpath",
        "--class-path",
        "-p",
        "--module-path",
        "--upgrade-module-path",
        "--add-modules",
        "--add-opens",
        "--add-exports",
        "--add-reads",
        "--patch-module",
        "--limit-modules",
        "--enable-native-access",
    ];

    /// <summary>Lists the matching processes of this PID namespace that this user may signal.</summary>
    public static List<int> Find(string name)
    {
        if (!ProcessTable.IsAvailable)
            throw new PlatformNotSupportedException("ProcessStopFaultSpec requires Linux with /proc.");
        var found = new List<int>();
        var ownNamespace = new FileInfo("/proc/self/ns/pid").LinkTarget;
        foreach (var directory in Directory.GetDirectories("/proc"))
        {
            if (!int.TryParse(Path.GetFileName(directory), out var id) || id == Environment.ProcessId)
                continue;
            try
            {
                var description = Describe(File.ReadAllText(Path.Combine(directory, "cmdline")).Split('\0', StringSplitOptions.RemoveEmptyEntries));
                if (
                    description?.Contains(name, StringComparison.Ordinal) == true
                    && new FileInfo(Path.Combine(directory, "ns", "pid")).LinkTarget == ownNamespace
                )
                    found.Add(id);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // The process has exited or belongs to another user.
            }
        }

        return found;
    }

    /// <summary>Describes a command line. A Barnabas server also has the name of the main class that it replaces.</summary>
    /// <returns>Null for other programs, and for Trogdor, which must keep running to end the fault.</returns>
    public static string? Describe(string[] commandLine)
    {
        var description = commandLine switch
        {
            [var program, .. var arguments] when Path.GetFileName(program) == "java" => DescribeJava(arguments),
            [var program, .. var arguments] when Path.GetFileName(program) == "barnabas" => DescribeBarnabas(arguments),
            [var host, var program, .. var arguments] when Path.GetFileName(host) == "dotnet" && Path.GetFileName(program) == "barnabas.dll" =>
                DescribeBarnabas(arguments),
            _ => null,
        };
        var isTrogdor =
            description?.StartsWith("barnabas trogdor ", StringComparison.Ordinal) == true
            || description?.Contains("org.apache.kafka.trogdor.", StringComparison.Ordinal) == true;
        return isTrogdor ? null : description;
    }

    private static string DescribeJava(string[] arguments)
    {
        var at = 0;
        while (at < arguments.Length && arguments[at][0] is '-' or '@')
            at += JavaOptionsWithValue.Contains(arguments[at]) ? 2 : 1;
        return string.Join(' ', arguments.Skip(at));
    }

    private static string DescribeBarnabas(string[] arguments)
    {
        var mainClass = arguments switch
        {
            ["zookeeper-server-start", ..] => "org.apache.zookeeper.server.quorum.QuorumPeerMain",
            ["start" or "server-start" or "kafka-server-start", ..] => "kafka.Kafka",
            ["connect-distributed", ..] => "org.apache.kafka.connect.cli.ConnectDistributed",
            ["connect-standalone", ..] => "org.apache.kafka.connect.cli.ConnectStandalone",
            ["connect-mirror-maker", ..] => "org.apache.kafka.connect.mirror.MirrorMaker",
            _ => null,
        };
        var own = string.Join(' ', arguments.Prepend("barnabas"));
        return mainClass is null ? own : $"{string.Join(' ', arguments.Skip(1).Prepend(mainClass))}\n{own}";
    }
}
