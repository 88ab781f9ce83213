namespace Barnabas.Cli.Verbs.Diagnostics.MetadataShell;

/// <summary>A directory or file in the metadata shell's tree.</summary>
internal abstract class ShellNode
{
    /// <summary>The sorted child names, or null for a file.</summary>
    public abstract IReadOnlyList<string>? Names { get; }

    /// <summary>Returns the child with the given name, or null.</summary>
    public abstract ShellNode? Child(string name);

    /// <summary>The file's content, or null for a directory.</summary>
    public abstract string? Text { get; }

    /// <summary>Prints the node recursively, indenting each level by two spaces.</summary>
    public void Print(TextWriter output, int depth = 0)
    {
        var indent = new string(' ', 2 * depth);
        if (Names is not { } names)
        {
            output.WriteLine(indent + Text);
            return;
        }

        foreach (var name in names)
        {
            output.WriteLine($"{indent}{name}:");
            Child(name)!.Print(output, depth + 1);
        }
    }
}

/// <summary>A file of one line.</summary>
internal sealed class ShellFile(string text) : ShellNode
{
    public override IReadOnlyList<string>? Names => null;

    public override string Text => text;

    public override ShellNode? Child(string name) => null;
}

/// <summary>A directory whose children are created on demand.</summary>
internal sealed class ShellDirectory : ShellNode
{
    private readonly Func<string, ShellNode?> _child;

    /// <param name="names">The names, in any order.</param>
    /// <param name="child">Returns the child with the given name, or null if it does not exist.</param>
    public ShellDirectory(IEnumerable<string> names, Func<string, ShellNode?> child)
    {
        Names = [.. names.Order(StringComparer.Ordinal)];
        _child = child;
    }

    public override IReadOnlyList<string> Names { get; }

    public override string? Text => null;

    /// <summary>Creates a directory from named child factories.</summary>
    public static ShellDirectory Of(params IReadOnlyList<(string Name, Func<ShellNode> Node)> children) =>
        new(children.Select(child => child.Name), name => children.FirstOrDefault(child => child.Name == name).Node?.Invoke());

    /// <summary>Creates a directory of text files.</summary>
    public static ShellDirectory OfTexts(IEnumerable<KeyValuePair<string, string>> texts)
    {
        var all = texts.ToDictionary(StringComparer.Ordinal);
        return new ShellDirectory(all.Keys, name => all.TryGetValue(name, out var text) ? new ShellFile(text) : null);
    }

    public override ShellNode? Child(string name) => _child(name);
}
