using Barnabas.Cli.Framework.Arguments;

namespace Barnabas.Cli.Framework;

/// <summary>Subcommands that Barnabas adds to a Kafka tool. Only <c>barnabas COMMAND</c> has them; the tool's script does not.</summary>
internal static class ExtraCommands
{
    public static IReadOnlyList<VerbEntry> Of(VerbEntry entry, string invokedAs) => invokedAs == entry.Name && entry.Extras is { } extras ? extras : [];

    /// <summary>Removes the subcommand from the arguments and returns it, or returns null. Connection options may precede it.</summary>
    public static VerbEntry? Take(IReadOnlyList<VerbEntry> extras, List<string> arguments)
    {
        var at = CountConnectionArguments(arguments);
        var found = extras.FirstOrDefault(extra => extra.Name == arguments.ElementAtOrDefault(at));
        if (found is not null)
            arguments.RemoveAt(at);
        return found;
    }

    /// <summary>Moves a subcommand before the connection options that precede it.</summary>
    public static List<string> MoveCommandToFront(IReadOnlyList<string> arguments)
    {
        var at = CountConnectionArguments(arguments);
        return at < arguments.Count ? [arguments[at], .. arguments.Take(at), .. arguments.Skip(at + 1)] : [.. arguments];
    }

    /// <summary>Returns the number of leading arguments that are connection options or their values.</summary>
    public static int CountConnectionArguments(IReadOnlyList<string> arguments)
    {
        var at = 0;
        while (at < arguments.Count && arguments[at].Split('=', 2) is ["--bootstrap-server" or "--command-config", .. var inlineValue])
            at += inlineValue.Length > 0 ? 1 : 2;
        return at;
    }

    /// <summary>Returns the text to append to a command's usage. It is empty unless the arguments request the top-level usage.</summary>
    public static string Help(IReadOnlyList<string> arguments) =>
        arguments is [_] or [_, "--help" or "-h"] && VerbCatalog.TryFind(arguments[0], out var entry) && Of(entry, arguments[0]) is { Count: > 0 } extras
            ? $"\nadditional commands of barnabas {entry.Name}:\n{string.Concat(extras.Select(extra => ArgumentPage.Row("    " + extra.Name, extra.Summary)))}"
            : "";
}
