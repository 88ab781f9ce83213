using System.Runtime.InteropServices;
using System.Text.Json;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Schemas;

/// <summary>
/// Limits the size of one translated schema. Connect schemas are trees, so a short schema that reuses its definitions can expand exponentially.
/// </summary>
internal sealed class MappingBudget
{
    private const int MaxBytes = 32 << 20;
    private const int BytesPerType = 320;

    private long _bytes;

    // The members of the innermost struct are one level below it.
    public void AddType(int depth)
    {
        if (depth > ConverterLimits.MaxDepth + 1)
            throw new DataException($"The schema is nested more than {ConverterLimits.MaxDepth} levels deep.");
        AddBytes(BytesPerType);
    }

    public void AddJson(JsonElement json) => AddBytes(json.ValueKind == JsonValueKind.Undefined ? 0 : JsonMarshal.GetRawUtf8Value(json).Length);

    public void AddBytes(long count)
    {
        if ((_bytes += count) > MaxBytes)
            throw new DataException($"The schema is larger than {MaxBytes >> 20} MiB after its references are expanded.");
    }
}
