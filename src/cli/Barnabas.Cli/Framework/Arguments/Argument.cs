namespace Barnabas.Cli.Framework.Arguments;

/// <summary>Determines how many values an argument accepts.</summary>
internal enum ArgumentKind
{
    Flag,
    Version,
    Value,
    Repeated,
    Many,
    Positional,
}

/// <summary>An argument definition for the argparse4j-style parser.</summary>
internal sealed class Argument
{
    private readonly string? _metavar;

    /// <summary>The argument's names, including the leading dashes.</summary>
    public required IReadOnlyList<string> Names { get; init; }

    public required ArgumentKind Kind { get; init; }

    public required string Help { get; init; }

    public ArgumentType Type { get; init; }

    /// <summary>True for a Barnabas-specific argument. It appears in help but not in usage lines, which scripts compare with Kafka's.</summary>
    public bool IsAddition { get; init; }

    public bool IsRequired { get; init; }

    public string? Default { get; init; }

    /// <summary>The value placeholder shown in help. Derived from the name by default.</summary>
    public string? Metavar
    {
        get => _metavar ?? Names[0].TrimStart('-').Replace('-', '_').ToUpperInvariant();
        init => _metavar = value;
    }

    /// <summary>True if the argument takes no value.</summary>
    public bool IsSwitch => Kind is ArgumentKind.Flag or ArgumentKind.Version;

    /// <summary>Formats the argument for an error message: <c>--config/-c</c>.</summary>
    public override string ToString() => string.Join('/', Names);

    /// <summary>Formats the argument for a usage line, in brackets if it is optional.</summary>
    public string Usage() => IsRequired || Kind == ArgumentKind.Positional ? BareUsage() : $"[{BareUsage()}]";

    /// <summary>The argument in a usage line without brackets.</summary>
    public string BareUsage() =>
        Kind switch
        {
            ArgumentKind.Flag or ArgumentKind.Version => Names[0],
            ArgumentKind.Positional => Metavar ?? $"[{Names[0]} [{Names[0]} ...]]",
            ArgumentKind.Many => $"{Names[0]} {Metavar} [{Metavar} ...]",
            _ => $"{Names[0]} {Metavar}",
        };

    /// <summary>Formats the argument for the left column of the help page.</summary>
    public string Title() =>
        IsSwitch || Kind == ArgumentKind.Positional
            ? string.Join(", ", Names)
            : string.Join(", ", Names.Select(name => BareUsage().Replace(Names[0], name, StringComparison.Ordinal)));
}

/// <summary>A group of mutually exclusive arguments.</summary>
internal sealed record ArgumentGroup(bool IsRequired, IReadOnlyList<Argument> Arguments);

/// <summary>Arguments listed under a separate heading in help.</summary>
internal sealed record ArgumentSection(string Title, string Description, IReadOnlyList<Argument> Arguments);
