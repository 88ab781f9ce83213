using System.Security;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Barnabas.Connect.Http.Source;

/// <summary>A request body with placeholders. Values are escaped for the body's content type, so that they cannot change its structure.</summary>
internal sealed class BodyTemplate(string text, string contentType)
{
    public string Fill(string entity, string offset) => new UrlTemplate(text).Fill(entity, offset, Escape);

    private string Escape(string value, int position)
    {
        if (HasType("x-www-form-urlencoded"))
            return Uri.EscapeDataString(value);
        if (HasType("xml"))
            return SecurityElement.Escape(value);
        if (!HasType("json") || text.AsSpan().TrimStart() is not ['{' or '[' or '"', ..])
            return value;
        var escaped = JsonEncodedText.Encode(value, JavaScriptEncoder.UnsafeRelaxedJsonEscaping).Value;
        if (IsInJsonString(position))
            return escaped;
        return IsJsonValue(value) ? value : $"\"{escaped}\"";
    }

    private bool HasType(string name) => contentType.Contains(name, StringComparison.OrdinalIgnoreCase);

    private bool IsInJsonString(int position)
    {
        var isInString = false;
        for (var i = 0; i < position; i++)
        {
            if (text[i] == '\\')
                i++;
            else if (text[i] == '"')
                isInString = !isInString;
        }

        return isInString;
    }

    private static bool IsJsonValue(string value)
    {
        try
        {
            var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(value));
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
