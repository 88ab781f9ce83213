using Barnabas.Connect.Config;

namespace Barnabas.Connect.MongoDb.Connections;

/// <summary>The keys that the sink and the source share.</summary>
internal static class ConnectionKeys
{
    public const string Uri = "connection.uri";

    public static ConfigDef Define(string defaultUri) =>
        new ConfigDef()
            .Secret(Uri, defaultUri, "The connection string, with credentials and options.")
            .Text("connection.ssl.truststore", "", "A JKS, PKCS#12 or PEM file of trusted CA certificates. Defaults to the system's.")
            .Secret("connection.ssl.truststorePassword", "", "The password of the truststore.")
            .Text("connection.ssl.keystore", "", "A JKS, PKCS#12 or PEM file with the client's certificate and key.")
            .Secret("connection.ssl.keystorePassword", "", "The password of the keystore and its key.")
            .Choice("server.api.version", ["", "1"], "The version of the Stable API to declare.")
            .Flag("server.api.strict", false, "Whether the server rejects commands outside the Stable API.")
            .Flag("server.api.deprecation.errors", false, "Whether the server rejects deprecated commands.")
            .Flag("mongo.custom.auth.mechanism.enable", false, "Not supported: must be false.");
}
