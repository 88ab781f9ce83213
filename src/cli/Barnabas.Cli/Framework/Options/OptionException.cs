namespace Barnabas.Cli.Framework.Options;

/// <summary>Thrown for invalid or conflicting options. Messages match joptsimple's and Kafka's.</summary>
internal sealed class OptionException(string message) : VerbException(message)
{
    /// <summary>Formats an option like joptsimple: a single name, or all aliases in brackets.</summary>
    public static string NameOf(OptionSpec option) => option.Names.Count == 1 ? option.Names[0] : "[" + string.Join('/', option.Names) + "]";
}
