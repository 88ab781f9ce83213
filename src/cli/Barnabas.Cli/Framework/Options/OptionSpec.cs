namespace Barnabas.Cli.Framework.Options;

/// <summary>Whether an option takes a value.</summary>
internal enum OptionArgument
{
    None,
    Required,
    Optional,
}

/// <summary>One option of a tool.</summary>
internal sealed class OptionSpec
{
    /// <summary>The option's names, without dashes. The first is the display name.</summary>
    public required IReadOnlyList<string> Names { get; init; }

    public required OptionArgument Argument { get; init; }

    /// <summary>The value placeholder shown in help, such as <c>String: topic</c>.</summary>
    public string ArgumentDescription { get; init; } = "";

    public string Description { get; init; } = "";

    /// <summary>The default value.</summary>
    public string? Default { get; init; }

    /// <summary>True if parsing fails without this option.</summary>
    public bool IsRequired { get; init; }

    /// <summary>True for the help and version options, which bypass the check for required options.</summary>
    public bool IsForHelp { get; init; }

    /// <summary>Formats the option as in Kafka's error messages: <c>[bootstrap-server]</c>.</summary>
    public override string ToString() => "[" + string.Join(", ", Names) + "]";
}
