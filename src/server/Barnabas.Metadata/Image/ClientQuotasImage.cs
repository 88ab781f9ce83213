using System.Collections.Immutable;
using Barnabas.Protocol.Messages;

namespace Barnabas.Metadata.Image;

/// <summary>The entity that a quota applies to: a map from entity type (user, client-id, ip) to name. A null name means the default entity.</summary>
public sealed class ClientQuotaEntity : IEquatable<ClientQuotaEntity>
{
    private readonly string _key;

    /// <summary>Creates an entity. The order of the entries does not matter.</summary>
    public ClientQuotaEntity(IEnumerable<KeyValuePair<string, string?>> entries)
    {
        Entries = entries.ToImmutableSortedDictionary(StringComparer.Ordinal);
        // Length prefixes keep the key unambiguous for any characters in a name.
        _key = string.Concat(Entries.Select(e => $"{e.Key.Length}:{e.Key}{(e.Value is null ? "-" : $"{e.Value.Length}:{e.Value}")}"));
    }

    /// <summary>The names by entity type; a null name is the default of that type.</summary>
    public ImmutableSortedDictionary<string, string?> Entries { get; }

    /// <inheritdoc/>
    public bool Equals(ClientQuotaEntity? other) => other is not null && _key == other._key;

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as ClientQuotaEntity);

    /// <summary>Formats the entity as in Kafka's error messages.</summary>
    public override string ToString() => $"ClientQuotaEntity(entries={{{string.Join(", ", Entries.Select(e => $"{e.Key}={e.Value ?? "null"}"))}}})";

    /// <inheritdoc/>
    public override int GetHashCode() => string.GetHashCode(_key, StringComparison.Ordinal);
}

/// <summary>All client quotas. Immutable.</summary>
public sealed class ClientQuotasImage
{
    internal ClientQuotasImage(ImmutableDictionary<ClientQuotaEntity, ImmutableSortedDictionary<string, double>> entities) => Entities = entities;

    /// <summary>The image without quotas.</summary>
    public static ClientQuotasImage Empty { get; } = new(ImmutableDictionary<ClientQuotaEntity, ImmutableSortedDictionary<string, double>>.Empty);

    /// <summary>The quota values by entity and key. Entities without quotas are omitted.</summary>
    public ImmutableDictionary<ClientQuotaEntity, ImmutableSortedDictionary<string, double>> Entities { get; }

    internal ClientQuotasImage Replay(ClientQuotaRecord record)
    {
        var entity = new ClientQuotaEntity(record.Entity.Select(e => new KeyValuePair<string, string?>(e.EntityType, e.EntityName)));
        var quotas = Entities.GetValueOrDefault(entity, ImmutableSortedDictionary.Create<string, double>(StringComparer.Ordinal));
        quotas = record.Remove ? quotas.Remove(record.Key) : quotas.SetItem(record.Key, record.Value);
        return new ClientQuotasImage(quotas.IsEmpty ? Entities.Remove(entity) : Entities.SetItem(entity, quotas));
    }

    internal void Write(ImageWriter writer)
    {
        foreach (var (entity, quotas) in Entities)
        {
            foreach (var (key, value) in quotas)
            {
                var record = new ClientQuotaRecord { Key = key, Value = value };
                foreach (var (type, name) in entity.Entries)
                {
                    record.Entity.Add(new ClientQuotaRecord.EntityData { EntityType = type, EntityName = name });
                }
                writer.Write(record);
            }
        }
    }
}
