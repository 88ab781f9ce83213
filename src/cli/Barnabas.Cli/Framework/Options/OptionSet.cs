using System.Globalization;

namespace Barnabas.Cli.Framework.Options;

/// <summary>The parsed options of one invocation.</summary>
internal sealed class OptionSet
{
    private readonly Dictionary<OptionSpec, List<string>> _values = [];
    private readonly List<OptionSpec> _parsed = [];

    /// <summary>The options in command-line order, including repeats.</summary>
    public IReadOnlyList<OptionSpec> Given => _parsed;

    /// <summary>True if the option was specified.</summary>
    public bool Has(OptionSpec option) => _values.ContainsKey(option);

    /// <summary>True if the option was specified with a value.</summary>
    public bool HasArgument(OptionSpec option) => _values.TryGetValue(option, out var values) && values.Count > 0;

    /// <summary>Returns the option's value, or its default if unset.</summary>
    /// <exception cref="OptionException">It was given more than once.</exception>
    public string? ValueOf(OptionSpec option)
    {
        if (!_values.TryGetValue(option, out var values) || values.Count == 0)
            return option.Default;
        if (values.Count > 1)
            throw new OptionException($"Found multiple arguments for option {OptionException.NameOf(option)}, but you asked for only one");
        return values[0];
    }

    /// <summary>Returns all of the option's values, or its default if unset.</summary>
    public IReadOnlyList<string> ValuesOf(OptionSpec option) =>
        _values.TryGetValue(option, out var values) && values.Count > 0 ? values
        : option.Default is { } text ? [text]
        : [];

    /// <summary>The value as an int.</summary>
    /// <exception cref="OptionException">The value is not a valid int.</exception>
    public int IntOf(OptionSpec option) =>
        int.TryParse(Required(option), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) ? value : throw Unparsed(option);

    /// <summary>The value as a long.</summary>
    /// <exception cref="OptionException">The value is not a valid long.</exception>
    public long LongOf(OptionSpec option) =>
        long.TryParse(Required(option), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value) ? value : throw Unparsed(option);

    /// <summary>Parses the value as milliseconds, capped at the maximum timer duration. -1 means infinite.</summary>
    /// <exception cref="OptionException">The value is not a number.</exception>
    public TimeSpan MillisecondsOf(OptionSpec option) => TimeSpan.FromMilliseconds(Math.Clamp(LongOf(option), -1, int.MaxValue));

    /// <summary>Returns the option's value or default, and throws if it has neither.</summary>
    public string Required(OptionSpec option) => ValueOf(option) ?? throw new OptionException($"Missing required argument \"{option}\"");

    public void Add(OptionSpec option, string? value)
    {
        _parsed.Add(option);
        if (!_values.TryGetValue(option, out var values))
            _values[option] = values = [];
        if (value is not null)
            values.Add(value);
    }

    /// <summary>Throws with Kafka's error message if any of the options is missing.</summary>
    /// <exception cref="OptionException">An option is missing.</exception>
    public void Require(params ReadOnlySpan<OptionSpec> options)
    {
        foreach (var option in options)
            if (!Has(option))
                throw new OptionException($"Missing required argument \"{option}\"");
    }

    /// <summary>Throws with Kafka's error message if conflicting options are specified.</summary>
    /// <exception cref="OptionException">The options conflict.</exception>
    public void Forbid(OptionSpec used, params ReadOnlySpan<OptionSpec> others)
    {
        if (!Has(used))
            return;
        foreach (var other in others)
            if (other != used && Has(other))
                throw new OptionException($"Option \"{used}\" can't be used with option \"{other}\"");
    }

    private OptionException Unparsed(OptionSpec option) => new($"Cannot parse argument '{ValueOf(option)}' of option {OptionException.NameOf(option)}");
}
