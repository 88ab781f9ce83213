using System.Globalization;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Authorizer;

namespace Barnabas.Broker.Telemetry;

/// <summary>The client attributes that subscriptions can match.</summary>
internal static class TelemetryAttributes
{
    public static Dictionary<string, string> Of(RequestContext context) =>
        new(StringComparer.Ordinal)
        {
            ["client_id"] = context.ClientId ?? "",
            ["client_software_name"] = context.Connection.SoftwareName,
            ["client_software_version"] = context.Connection.SoftwareVersion,
            ["client_source_address"] = AclHosts.Format(context.ClientAddress),
            ["client_source_port"] = context.Connection.RemoteEndPoint.Port.ToString(CultureInfo.InvariantCulture),
        };
}
