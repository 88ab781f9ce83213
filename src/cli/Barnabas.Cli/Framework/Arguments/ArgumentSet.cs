using System.Globalization;
using Barnabas.Cli.Framework.Connections;

namespace Barnabas.Cli.Framework.Arguments;

/// <summary>The parsed arguments of one invocation. The checks throw an <see cref="OptionException"/> with Kafka's message.</summary>
internal sealed class ArgumentSet
{
    private readonly Dictionary<Argument, List<string>> _values = [];
    private readonly List<Argument> _given = [];

    /// <summary>The selected subcommand, or null if the tool has no subcommands.</summary>
    public ArgumentParser? Command { get; set; }

    /// <summary>True if the option of <see cref="ArgumentParser.WithJson"/> was specified.</summary>
    public bool IsJsonRequested { get; set; }

    /// <summary>The arguments on the command line, in their order and including repeats.</summary>
    public IReadOnlyList<Argument> Given => _given;

    /// <summary>True if the command line or the <see cref="ConnectionFile"/> specifies the argument.</summary>
    public bool Has(Argument argument) => _values.ContainsKey(argument);

    /// <summary>True if the option was specified with a value.</summary>
    public bool HasArgument(Argument option) => _values.GetValueOrDefault(option) is { Count: > 0 };

    /// <summary>Returns all of the argument's values, or its default if it has none.</summary>
    public IReadOnlyList<string> ValuesOf(Argument argument) =>
        HasArgument(argument) ? _values[argument]
        : argument.Default is { } text ? [text]
        : [];

    /// <summary>Returns the value, or the default.</summary>
    public string? ValueOf(Argument argument) =>
        ValuesOf(argument) switch
        {
            [] => null,
            [_, _, ..] when argument.Dialect == Dialect.Jopt => throw new OptionException(
                $"Found multiple arguments for option {argument.Name}, but you asked for only one"
            ),
            [.., var last] => last,
        };

    /// <summary>Returns the value or the default, and throws if there is neither.</summary>
    public string Required(Argument argument) => ValueOf(argument) ?? throw Missing(argument);

    public int IntOf(Argument argument) =>
        int.TryParse(Required(argument), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) ? value : throw Unparsed(argument);

    public long LongOf(Argument argument) =>
        long.TryParse(Required(argument), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) ? value : throw Unparsed(argument);

    public double DoubleOf(Argument argument) =>
        double.TryParse(Required(argument), NumberStyles.Float, CultureInfo.InvariantCulture, out var value) ? value : throw Unparsed(argument);

    /// <summary>Parses the value as milliseconds, capped at the maximum timer duration. -1 means infinite.</summary>
    public TimeSpan MillisecondsOf(Argument argument) => TimeSpan.FromMilliseconds(Math.Clamp(LongOf(argument), -1, int.MaxValue));

    /// <summary>Throws if any of the options is missing.</summary>
    public void Require(params ReadOnlySpan<Argument> options)
    {
        foreach (var option in options)
            if (!Has(option))
                throw Missing(option);
    }

    /// <summary>Throws if the first option is specified together with one of the others.</summary>
    public void Forbid(Argument used, params ReadOnlySpan<Argument> others)
    {
        foreach (var other in others)
            if (other != used && Has(used) && Has(other))
                throw new OptionException($"Option \"{used}\" can't be used with option \"{other}\"");
    }

    /// <summary>Records an argument of the command line.</summary>
    public void Add(Argument argument, string? value)
    {
        _given.Add(argument);
        if (!_values.TryGetValue(argument, out var values))
            _values[argument] = values = [];
        if (value is not null)
            values.Add(value);
    }

    /// <summary>Sets an option that is not on the command line.</summary>
    public void Supply(Argument option, string value) => _values[option] = [value];

    private static OptionException Missing(Argument argument) =>
        new(argument.Dialect == Dialect.Jopt ? $"Missing required argument \"{argument}\"" : $"argument {argument} is required");

    private OptionException Unparsed(Argument argument) => new($"Cannot parse argument '{ValueOf(argument)}' of option {argument.Name}");
}
