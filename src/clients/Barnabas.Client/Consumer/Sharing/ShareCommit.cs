using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Consumer.Sharing;

/// <summary>A ShareAcknowledge request that is sent in the background.</summary>
/// <param name="Acknowledgements">The acknowledgements in the request.</param>
/// <param name="Response">The response. Faults if no response arrives or the preceding request failed.</param>
internal sealed record ShareCommit(Acknowledgements Acknowledgements, Task<ShareAcknowledgeResponse> Response);
