using Barnabas.Cli.Framework;
using Barnabas.WebConsole;

namespace Barnabas.Cli.Verbs.Server.WebConsole;

/// <summary>The listener of a node's web console, and the addresses under which browsers reach it.</summary>
internal sealed record ConsoleListener(Uri Url, ConsoleAddress Address)
{
    public const string AllowedHostsHelp =
        "Comma-separated host names that browsers may use for the console in addition to localhost, or * for all. "
        + "If unset, only a console on loopback checks the name.";

    /// <exception cref="VerbException">The path or a host name is invalid.</exception>
    public static ConsoleAddress ParseAddress(string basePath, IEnumerable<string> allowedHosts)
    {
        try
        {
            return ConsoleAddress.Parse(basePath, allowedHosts);
        }
        catch (FormatException error)
        {
            throw new VerbException(error.Message);
        }
    }
}
