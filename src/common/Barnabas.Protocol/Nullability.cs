using System.Runtime.CompilerServices;

namespace Barnabas.Protocol;

/// <summary>Rejects null for a field that is not nullable in the version being written.</summary>
internal static class Nullability
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static T? Check<T>(T? value, bool isNullable, string field)
        where T : class
    {
        if (value is null && !isNullable)
            throw MessageEncodingException.ForNull(field);
        return value;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ReadOnlyMemory<byte>? Check(ReadOnlyMemory<byte>? value, bool isNullable, string field)
    {
        if (value is null && !isNullable)
            throw MessageEncodingException.ForNull(field);
        return value;
    }
}
