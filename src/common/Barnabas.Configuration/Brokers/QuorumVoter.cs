namespace Barnabas.Configuration.Brokers;

/// <summary>An entry of <c>controller.quorum.voters</c>.</summary>
/// <param name="Id">Its node id.</param>
/// <param name="Host">Its host.</param>
/// <param name="Port">Its port.</param>
public sealed record QuorumVoter(int Id, string Host, int Port);
