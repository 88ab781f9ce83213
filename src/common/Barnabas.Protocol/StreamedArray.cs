using System.Text.Json;

namespace Barnabas.Protocol;

/// <summary>The elements of a message's array, produced while the message is written, so that a large message needs no object per element.</summary>
/// <param name="Count">The number of elements.</param>
/// <param name="Elements">Enumerated once per write. Each element is written before the next is requested, so one object can be reused for all.</param>
internal sealed record StreamedArray<T>(int Count, IEnumerable<T> Elements)
{
    public void WriteJson(Utf8JsonWriter json, short version, Action<T, Utf8JsonWriter, short> write)
    {
        json.WriteStartArray();
        foreach (var element in Elements)
            write(element, json, version);
        json.WriteEndArray();
    }
}
