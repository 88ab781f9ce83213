using System.Text.RegularExpressions;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client;
using Barnabas.Client.Consumer;
using Barnabas.Configuration;
using Barnabas.Configuration.JavaText;

namespace Barnabas.Cli.Verbs;

/// <summary>Option helpers shared by the producer and consumer tools.</summary>
internal static class ToolOptions
{
    /// <summary>Throws if both a deprecated option and its replacement are specified.</summary>
    /// <exception cref="OptionException">Both are given.</exception>
    public static void ForbidTogether(this ArgumentSet options, Argument first, Argument second)
    {
        if (options.Has(first) && options.Has(second))
            throw new OptionException($"Options {first.Names[0]} and {second.Names[0]} cannot be specified together.");
    }

    /// <exception cref="OptionException">Both options or neither are given.</exception>
    public static void RequireOne(this ArgumentSet options, Argument first, Argument second)
    {
        if (options.Has(first) == options.Has(second))
            throw new OptionException($"Exactly one of the following arguments is required: {first}, {second}");
    }

    /// <summary>Parses the option's value as a regular expression that must match a whole topic name.</summary>
    /// <exception cref="VerbException">The regular expression is invalid.</exception>
    public static Regex TopicPatternOf(this ArgumentSet options, Argument option)
    {
        var text = options.Required(option);
        try
        {
            return new JavaRegex(text).Whole;
        }
        catch (FormatException error)
        {
            throw new VerbException($"{text} is not a valid regular expression: {error.Message}", error);
        }
    }

    /// <summary>Copies an option's value to a property. The option's default does not override an existing property.</summary>
    /// <exception cref="OptionException">A numeric option has an invalid value.</exception>
    public static void Merge(this ArgumentSet options, Dictionary<string, string> properties, string name, Argument option, bool isNumber = true)
    {
        if (!options.Has(option) && (option.Default is null || properties.ContainsKey(name)))
            return;
        if (isNumber)
            _ = options.LongOf(option);
        properties[name] = options.Required(option);
    }

    /// <summary>Returns options that leave the starting offset and the isolation level to the group, as Kafka's tools do.</summary>
    public static ConsumerOptions ShareConsumerOptionsOf(IReadOnlyDictionary<string, string> properties) =>
        ConsumerOptions.ParseShare(properties) with
        {
            AutoOffsetReset = OffsetReset.Latest,
            IsolationLevel = IsolationLevel.ReadUncommitted,
        };

    /// <summary>Checks that every address has the form <c>host:port</c>.</summary>
    /// <exception cref="OptionException">An address is invalid. Uses Kafka's error message.</exception>
    public static void CheckBootstrapServers(string? addresses)
    {
        if (string.IsNullOrWhiteSpace(addresses))
            throw new OptionException("Error while validating the bootstrap address").Because(FailureCause.BootstrapMalformed);
        foreach (var address in addresses.Split(','))
        {
            var colon = address.LastIndexOf(':');
            if (colon <= 0 || !ushort.TryParse(address.AsSpan(colon + 1), out _))
                throw new OptionException("Please provide valid host:port like host1:9091,host2:9092");
        }
    }

    /// <summary>Returns the option's value as an int, or null if unset.</summary>
    public static int? IntOrNull(this ArgumentSet options, Argument option) => options.Has(option) ? options.IntOf(option) : null;
}
