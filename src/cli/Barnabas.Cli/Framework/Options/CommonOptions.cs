using Barnabas.Server;

namespace Barnabas.Cli.Framework.Options;

/// <summary>Handles the help and version options common to all tools.</summary>
internal static class CommonOptions
{
    /// <summary>Parses options and handles <c>--help</c> and <c>--version</c>. Also prints help if the tool needs arguments and has none.</summary>
    /// <returns>The options, or null if the version was printed.</returns>
    public static OptionSet? ParseOrPrint(this OptionParser parser, VerbContext context, IReadOnlyList<string> arguments, bool needsArguments = true)
    {
        return ParseOrPrint(parser, context, arguments, [], needsArguments);
    }

    /// <summary>Parses options, handles help and version, and accepts <c>--json</c> with the given listing actions.</summary>
    public static OptionSet? ParseOrPrint(
        this OptionParser parser,
        VerbContext context,
        IReadOnlyList<string> arguments,
        IReadOnlyList<OptionSpec> listings,
        bool needsArguments = true
    )
    {
        var json =
            listings.Count > 0 ? parser.Flag("json", "Print list and describe output as JSON, one object per row. Not available in Apache Kafka.") : null;
        var help = parser.Add(
            new OptionSpec
            {
                Names = ["help"],
                Argument = OptionArgument.None,
                Description = "Print usage information.",
                IsForHelp = true,
            }
        );
        var version = parser.Add(
            new OptionSpec
            {
                Names = ["version"],
                Argument = OptionArgument.None,
                Description = "Print the version.",
                IsForHelp = true,
            }
        );
        if (needsArguments && arguments.Count == 0)
            throw new UsageException(parser.Help(), 1, toStandardError: true);
        var options = parser.Parse(arguments);
        if (options.Has(help))
            throw new UsageException(parser.Help(), 1, toStandardError: true);
        if (json is not null && options.Has(json))
        {
            if (!listings.Any(options.Has))
                throw new OptionException($"Option \"{json}\" can only be used with one of these: {string.Join(", ", listings)}");
            context.Listing = new JsonListing();
        }
        if (!options.Has(version))
            return options;
        context.Out.WriteLine(Versions.Text);
        return null;
    }
}
