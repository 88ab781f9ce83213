using System.Text.Json;
using Barnabas.Cli.Framework;
using Barnabas.Server;

namespace Barnabas.Cli.Verbs.Clients.Verifiable;

/// <summary>Prints machine-readable events, one JSON object per line. Thread-safe.</summary>
internal sealed class ToolEvents(VerbContext context)
{
    private readonly Lock _gate = new();

    public void Print(string name, Action<Utf8JsonWriter>? writeFields = null)
    {
        var line = JsonText.Of(json =>
        {
            json.WriteStartObject();
            json.WriteNumber("timestamp", context.Time.GetUtcNow().ToUnixTimeMilliseconds());
            json.WriteString("name", name);
            writeFields?.Invoke(json);
            json.WriteEndObject();
        });
        lock (_gate)
        {
            context.Out.WriteLine(line);
            context.Out.Flush();
        }
    }
}
