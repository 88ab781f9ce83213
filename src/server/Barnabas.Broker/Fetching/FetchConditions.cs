using System.Net;
using Barnabas.Metadata.Image;
using Barnabas.Protocol.Acls;

namespace Barnabas.Broker.Fetching;

/// <summary>The inputs of a read that do not belong to one partition. If any of them changes, a fetch session reads its idle partitions again.</summary>
/// <param name="Client">The isolation level, rack and replica id of the request.</param>
/// <param name="Principal">The client's principal. A session is not bound to a connection.</param>
/// <param name="Address">The client's address, which ACLs can depend on.</param>
/// <param name="Acls">The ACLs.</param>
/// <param name="Cluster">The brokers, whose racks and fencing determine the preferred read replica.</param>
/// <param name="OfflineDirectories">The number of failed log directories.</param>
internal readonly record struct FetchConditions(
    FetchingClient Client,
    KafkaPrincipal Principal,
    IPAddress Address,
    AclsImage Acls,
    ClusterImage Cluster,
    int OfflineDirectories
);
