using Barnabas.Protocol.Acls;
using Barnabas.Web;
using Barnabas.WebConsole.Connecting;

namespace Barnabas.WebConsole.Routes;

/// <summary>
/// Sends questions about connectors on to Kafka Connect. A connector does what its worker may, and its configuration may hold passwords: so who has signed in
/// needs the cluster's own rights for it.
/// </summary>
internal sealed class ConnectRoutes(ConnectWorker? worker)
{
    public async Task<HttpAnswer?> AnswerAsync(Asked asked)
    {
        if (worker is null || asked.Names is not ["connect", "connectors" or "connector-plugins", ..]) return null;
        if (asked.Visitor.User is { } user
            && !await asked.Visitor.MayAsync(asked.Call[0] == "GET" ? AclOperation.DescribeConfigs : AclOperation.AlterConfigs, asked.Stop))
            return Answers.Failed(
                403, $"{user} may not do this: it needs the right to {(asked.Call[0] == "GET" ? "see" : "change")} the cluster's configuration.");
        try
        {
            var (status, body) = await worker.SendAsync(asked.Call[0], asked.Request.Target["/api/connect".Length..], asked.Request.Body, asked.Stop);
            // The pages read JSON; Kafka Connect says of some things only that they are done.
            return body.Length == 0 && (int)status < 300
                ? Answers.Done("")
                : new HttpAnswer { Status = (int)status, ContentType = "application/json", Body = body };
        }
        catch (Exception error) when (error is HttpRequestException || (error is OperationCanceledException && !asked.Stop.IsCancellationRequested))
        {
            return Answers.Failed(502, $"Kafka Connect does not answer: {error.Message}");
        }
    }
}
