using System.Net;

namespace Barnabas.SchemaRegistry;

/// <summary>Registers or looks up a serializer's schema, as its options require.</summary>
internal sealed class SchemaRegistration(SchemaRegistryClient registry, SchemaSerializerOptions options)
{
    /// <param name="subject">The subject.</param>
    /// <param name="schema">The schema.</param>
    /// <param name="former">The schema that earlier versions generated for the same type, if it differs. A subject that has it continues to use it.</param>
    /// <param name="isKey">Keys prefer the former schema in new subjects too, because its ID is part of the bytes that decide the partition.</param>
    public async Task<(SchemaDefinition Schema, int Id, bool HasRules)> ResolveAsync(
        string subject,
        SchemaDefinition schema,
        SchemaDefinition? former,
        bool isKey
    )
    {
        if (former is null)
            return await RegisterOrFindAsync(subject, schema);
        var (first, second) = isKey || await MayHaveAsync(subject, former) ? (former, schema) : (schema, former);
        try
        {
            return await RegisterOrFindAsync(subject, first);
        }
        catch (SchemaRegistryException e) when (e.Status is HttpStatusCode.Conflict or HttpStatusCode.NotFound)
        {
            // Forward compatibility can require the former schema, and backward compatibility the current one.
            return await RegisterOrFindAsync(subject, second);
        }
    }

    /// <summary>Registers or looks up a referenced schema.</summary>
    public async Task<RegisteredSchema> PlaceAsync(string subject, SchemaDefinition schema)
    {
        if (options.AutoRegisterSchemas)
            await registry.RegisterAsync(subject, schema, options.NormalizeSchemas);
        return await registry.FindAsync(subject, schema, options.NormalizeSchemas);
    }

    private async Task<bool> MayHaveAsync(string subject, SchemaDefinition schema)
    {
        try
        {
            await registry.FindAsync(subject, schema, options.NormalizeSchemas);
            return true;
        }
        catch (SchemaRegistryException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
        {
            // A principal may be allowed to register schemas but not to look them up.
            return e.Status == HttpStatusCode.Forbidden;
        }
    }

    private async Task<(SchemaDefinition Schema, int Id, bool HasRules)> RegisterOrFindAsync(string subject, SchemaDefinition schema)
    {
        if (options.AutoRegisterSchemas)
        {
            var (id, hasRules) = await registry.RegisterCoreAsync(subject, schema, options.NormalizeSchemas, CancellationToken.None);
            return (schema, id, hasRules);
        }
        var found = await registry.FindAsync(subject, schema, options.NormalizeSchemas);
        return (schema, found.Id, found.Schema.HasRules);
    }
}
