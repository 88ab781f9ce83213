using Barnabas.Cli.Framework.Connections;

namespace Barnabas.Cli.Framework;

/// <summary>
/// Expands <c>barnabas topics create orders --partitions 3</c> to <c>--create --topic orders --partitions 3</c>. The first positional argument is the action
/// and the second is its target. The broker defaults to localhost, unless there is a <see cref="ConnectionFile"/>.
/// </summary>
internal static class PositionalArguments
{
    private const string BootstrapServer = "--bootstrap-server";

    public static void Translate(VerbEntry entry, List<string> arguments)
    {
        if (!entry.HasBroker || (entry.BrokerPrecedesSubcommand is not null && arguments.Count == 0))
            return;
        if (entry.Subject is { } subject && arguments.Count > 0 && IsPositional(arguments[0]))
        {
            arguments[0] = "--" + arguments[0];
            if (arguments.Count > 1 && IsPositional(arguments[1]) && subject.Length > 0)
                arguments.Insert(1, "--" + subject);
        }
        if (ConnectionFile.Current is not null || arguments.Exists(SpecifiesBrokers) || entry.SpecifiesBrokers?.Invoke(arguments) == true)
            return;
        arguments.InsertRange(entry.BrokerPrecedesSubcommand == true ? 0 : arguments.Count, [BootstrapServer, LocalNode.DefaultAddress]);
    }

    /// <summary>Returns the value of --bootstrap-server, or null if unset.</summary>
    public static string? BrokerOf(IReadOnlyList<string> arguments)
    {
        for (var at = 0; at < arguments.Count; at++)
        {
            if (arguments[at] == BootstrapServer && at + 1 < arguments.Count)
                return arguments[at + 1];
            if (arguments[at].StartsWith(BootstrapServer + "=", StringComparison.Ordinal))
                return arguments[at][(BootstrapServer.Length + 1)..];
        }
        return null;
    }

    private static bool IsPositional(string argument) => !argument.StartsWith('-') && !LookalikeCharacters.BeginsWithDash(argument);

    /// <summary>Whether the option specifies brokers or makes them unnecessary.</summary>
    private static bool SpecifiesBrokers(string argument) =>
        argument.StartsWith('-')
        && (argument.TrimStart('-').StartsWith("bootstrap-", StringComparison.Ordinal) || argument is "--help" or "--version" or "--broker-list");
}
