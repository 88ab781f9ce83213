namespace Barnabas.Cli.Verbs.Diagnostics.MetadataShell;

/// <summary>A command of the shell.</summary>
/// <param name="Name">The command name.</param>
/// <param name="Summary">A one-sentence description.</param>
/// <param name="Argument">The argument name, or empty if the command takes no arguments.</param>
/// <param name="MinArguments">The minimum number of arguments.</param>
/// <param name="MaxArguments">The maximum number of arguments.</param>
/// <param name="NeedsShell">True if the command is available only in interactive mode.</param>
internal sealed record ShellCommand(string Name, string Summary, string Argument, int MinArguments, int MaxArguments, bool NeedsShell)
{
    public static IReadOnlyList<ShellCommand> All { get; } =
    [
        new("cat", "Show the contents of metadata files.", "targets", 1, int.MaxValue, false),
        new("cd", "Change the working directory.", "target", 0, 1, true),
        new("exit", "Leave the shell.", "", 0, 0, true),
        new("find", "List everything below the paths.", "paths", 0, int.MaxValue, false),
        new("help", "Show this text.", "", 0, 0, true),
        new("history", "Show the command history.", "numEntriesToShow", 0, 1, true),
        new("ls", "List directory contents.", "targets", 0, int.MaxValue, false),
        new("man", "Show how a command is used.", "cmd", 1, 1, true),
        new("pwd", "Show the working directory.", "", 0, 0, true),
        new("tree", "Show everything below the targets with its contents.", "targets", 1, int.MaxValue, false),
    ];

    /// <summary>The command's usage line.</summary>
    public string Usage =>
        (Argument.Length, MinArguments, MaxArguments) switch
        {
            (0, _, _) => $"usage: {Name}",
            (_, 0, 1) => $"usage: {Name} [{Argument}]",
            (_, 1, 1) => $"usage: {Name} {Argument}",
            (_, 0, _) => $"usage: {Name} [{Argument} [{Argument} ...]]",
            _ => $"usage: {Name} {Argument} [{Argument} ...]",
        };
}
