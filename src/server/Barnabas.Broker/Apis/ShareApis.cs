using Barnabas.Broker.Cache;
using Barnabas.Broker.Coordination;
using Barnabas.Broker.Fetching;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Sharing;
using Barnabas.Coordination.Sharing;

namespace Barnabas.Broker.Apis;

/// <summary>The share consumer and share state APIs.</summary>
internal static class ShareApis
{
    internal static IEnumerable<ApiHandler> Create(
        MetadataCache metadata,
        GroupProtocols protocols,
        SharePartitionManager manager,
        ShareCoordinatorService coordinator,
        FetchLimits limits,
        ClientQuotaManager fetchQuota,
        TimeProvider time
    ) =>
        [
            new ShareFetchApi(protocols, metadata, manager, new ShareFetcher(manager, time), limits, fetchQuota, time),
            new ShareAcknowledgeApi(protocols, metadata, manager),
            new InitializeShareGroupStateApi(coordinator),
            new ReadShareGroupStateApi(coordinator),
            new WriteShareGroupStateApi(coordinator),
            new DeleteShareGroupStateApi(coordinator),
            new ReadShareGroupStateSummaryApi(coordinator),
        ];
}
