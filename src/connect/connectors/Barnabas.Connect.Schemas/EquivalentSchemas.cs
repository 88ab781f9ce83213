using Barnabas.SchemaRegistry;
using Barnabas.Schemas;

namespace Barnabas.Connect.Schemas;

/// <summary>
/// Finds the text under which another converter registered a derived schema. A different text would get a new ID, which changes a key's bytes and partition.
/// </summary>
internal sealed class EquivalentSchemas(SchemaRegistryClient client, string subject)
{
    private const int MaxVersions = 50;

    /// <summary>Returns the definition to register or look up: an equivalent one from the subject, or else the derived one.</summary>
    /// <param name="own">The derived schema.</param>
    /// <param name="alternatives">Other acceptable schemas, best first.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<SchemaDefinition> ChooseAsync(ParsedSchema own, IEnumerable<ParsedSchema> alternatives, CancellationToken cancellationToken)
    {
        var derived = new SchemaDefinition(own.CanonicalText, own.Type);
        if (await UnlessUnavailableAsync(client.FindAsync(subject, derived, normalize: false, cancellationToken)) is { } found)
            return found.Schema;

        var registered = new Dictionary<string, SchemaDefinition>();
        var latest = await UnlessUnavailableAsync(client.GetLatestAsync(subject, cancellationToken));
        for (var number = latest?.Version ?? 0; number > 0 && latest!.Version - number < MaxVersions; number--)
        {
            var version = number == latest.Version ? latest : await UnlessUnavailableAsync(client.GetVersionAsync(subject, number, cancellationToken));
            if (version?.Schema.Type == own.Type && TryParse(version.Schema) is { } parsed)
                registered.TryAdd(ToComparable(parsed), version.Schema);
        }
        return alternatives.Prepend(own).Select(ToComparable).FirstOrDefault(registered.ContainsKey) is { } match ? registered[match] : derived;
    }

    private static async Task<RegisteredSchema?> UnlessUnavailableAsync(Task<RegisteredSchema> request)
    {
        try
        {
            return await request;
        }
        catch (SchemaRegistryException error) when (RegistryFailures.IsVersionUnavailable(error))
        {
            return null;
        }
    }

    private static ParsedSchema? TryParse(SchemaDefinition definition)
    {
        try
        {
            return SchemaParser.Parse(definition.Type, definition.Text, [], validate: false);
        }
        catch (InvalidSchemaException)
        {
            // A schema that is invalid without its references equals no derived one.
            return null;
        }
    }

    // Protobuf's imports and file options differ between libraries. The other formats have one line.
    private static string ToComparable(ParsedSchema schema) =>
        string.Join(
            '\n',
            schema.NormalizedText.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(line => line.Split(' ', 2)[0] is not ("import" or "option"))
        );
}
