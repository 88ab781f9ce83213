namespace Barnabas.Cli.Framework.Arguments;

/// <summary>Determines how many values an argument accepts.</summary>
internal enum ArgumentKind
{
    Flag,
    Help,
    Version,
    Value,
    OptionalValue,
    Repeated,
    Many,
    Positional,
}

/// <summary>The Java library whose rules and error messages a command follows. Scripts depend on both, and Kafka's tools use one or the other.</summary>
internal enum Dialect
{
    /// <summary>argparse4j: a unique prefix selects an option or a subcommand, the last of several values wins, and an error follows the usage.</summary>
    Argparse,

    /// <summary>joptsimple: names are exact and have one or two dashes, a value may start with a dash, and an error is one line.</summary>
    Jopt,
}

/// <summary>An option or the positional arguments of a command.</summary>
internal sealed class Argument
{
    /// <summary>The argument's names, including the leading dashes.</summary>
    public required IReadOnlyList<string> Names { get; init; }

    /// <summary>The first name, without dashes.</summary>
    public string Name => Names[0].TrimStart('-');

    public required ArgumentKind Kind { get; init; }

    public required Dialect Dialect { get; init; }

    public required string Help { get; init; }

    public ArgumentType Type { get; init; }

    public bool IsRequired { get; init; }

    public string? Default { get; init; }

    /// <summary>The value's placeholder in help, or null to derive it from the name.</summary>
    public string? Metavar { get; init; }

    /// <summary>True if the argument takes no value.</summary>
    public bool IsSwitch => Kind is ArgumentKind.Flag or ArgumentKind.Help or ArgumentKind.Version;

    /// <summary>Formats the argument as in Kafka's error messages: <c>--config/-c</c> or <c>[config]</c>.</summary>
    public override string ToString() => Dialect == Dialect.Jopt ? $"[{Name}]" : string.Join('/', Names);
}

/// <summary>A group of mutually exclusive arguments.</summary>
internal sealed record ArgumentGroup(bool IsRequired, IReadOnlyList<Argument> Arguments);
