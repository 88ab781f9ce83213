namespace Barnabas.Protocol;

internal static class TaggedFields
{
    /// <summary>Throws if tagged fields are set, because versions before KIP-482 cannot encode them.</summary>
    public static void EnsureNone(List<RawTaggedField>? fields, short version)
    {
        if (fields is { Count: > 0 })
            throw new UnsupportedVersionException($"Tagged fields were set, but version {version} of this message does not support them.");
    }
}
