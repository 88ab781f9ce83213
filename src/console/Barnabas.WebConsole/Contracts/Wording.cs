using System.Globalization;

namespace Barnabas.WebConsole.Contracts;

/// <summary>Formats messages and numbers for both the prerendered page and the browser application.</summary>
internal static class Wording
{
    /// <summary>A globe, as SVG of 24 by 24 units. The language button shows no text, because a system may have no Korean font.</summary>
    public const string LanguageIcon = """
        <g fill="none" stroke="currentColor" stroke-width="1.7">
        <circle cx="12" cy="12" r="9"/><ellipse cx="12" cy="12" rx="4" ry="9"/><path d="M3.5 9h17M3.5 15h17"/></g>
        """;

    /// <summary>Three bars, as SVG of 24 by 24 units.</summary>
    public const string MenuIcon = """<path d="M3 6h18M3 12h18M3 18h18" stroke="currentColor" stroke-width="2"/>""";

    /// <summary>All sizes use binary units, because Kafka's settings are usually powers of two.</summary>
    public static readonly string[] SizeUnits = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];

    public static string Of(string english, bool isKorean) => isKorean ? Korean.Translations.GetValueOrDefault(english, english) : english;

    /// <summary>The language that the language button selects, with its accessible name.</summary>
    public static (string Code, string Name) OtherLanguage(bool isKorean) => isKorean ? ("en", "English") : ("ko", "한국어");

    public static string Sentence(Problem problem, bool isKorean)
    {
        var count = Count((long)problem.Figure);
        var topic = problem.Subject ?? (isKorean ? "여러 토픽" : "several topics");
        return (problem.Kind, isKorean) switch
        {
            (ProblemKind.NoLeader, false) => $"{count} offline {Partitions(problem)} in {topic}: reads and writes fail. Start the brokers with the replicas.",
            (ProblemKind.NoLeader, true) => $"{topic}의 파티션 {count}개에 리더가 없어 읽고 쓸 수 없습니다. 해당 브로커를 시작하세요.",
            (ProblemKind.UnderReplicated, false) => $"{count} under-replicated {Partitions(problem)} in {topic}: a broker is down or lagging.",
            (ProblemKind.UnderReplicated, true) => $"{topic}의 파티션 {count}개에 동기화된 복제본이 부족합니다. 브로커가 중지되었거나 뒤처져 있습니다.",
            (ProblemKind.UnderMinIsr, false) => $"{count} {Partitions(problem)} below min.insync.replicas in {topic}: writes with acks=all fail.",
            (ProblemKind.UnderMinIsr, true) => $"{topic}의 파티션 {count}개가 min.insync.replicas 미만이어서 acks=all 쓰기가 실패합니다.",
            (ProblemKind.ReassignmentStalled, false) => $"The reassignment of {count} {Partitions(problem)} in {topic} needs a broker that is down.",
            (ProblemKind.ReassignmentStalled, true) => $"필요한 브로커가 중지되어 {topic}의 파티션 {count}개를 재할당할 수 없습니다.",
            (ProblemKind.RemoteMetadataNotLoaded, false) =>
                $"The remote log metadata of {count} {Partitions(problem)} in {topic} is not loaded. Check the leaders of __remote_log_metadata.",
            (ProblemKind.RemoteMetadataNotLoaded, true) =>
                $"{topic}의 파티션 {count}개에 대한 원격 로그 메타데이터를 불러오지 못했습니다. __remote_log_metadata의 리더를 확인하세요.",
            (ProblemKind.UploadsStuck, false) =>
                $"The uploads of {count} {Partitions(problem)} in {topic} fail or hang. Check the remote storage and the leader's log.",
            (ProblemKind.UploadsStuck, true) => $"{topic}의 파티션 {count}개에서 업로드가 실패하거나 멈췄습니다. 원격 스토리지와 리더의 로그를 확인하세요.",
            (ProblemKind.RemoteReadsFailing, false) =>
                $"The remote reads of {count} {Partitions(problem)} in {topic} fail or hang. Check the remote storage and the leader's log.",
            (ProblemKind.RemoteReadsFailing, true) =>
                $"{topic}의 파티션 {count}개에서 원격 읽기가 실패하거나 멈췄습니다. 원격 스토리지와 리더의 로그를 확인하세요.",
            (ProblemKind.RemoteRecordsLost, false) => $"These offsets are lost from remote storage: {problem.Offsets}. "
                + "Check its location and lifecycle rules, and restore the objects, or delete the records up to the last lost one.",
            (ProblemKind.RemoteRecordsLost, true) => $"원격 스토리지에서 다음 오프셋이 유실되었습니다: {problem.Offsets}. "
                + "스토리지 위치와 수명 주기 규칙을 확인하고 객체를 복원하거나, 마지막으로 유실된 오프셋까지의 레코드를 삭제하세요.",
            (ProblemKind.RemoteStorageNotShared, false) =>
                $"Followers cannot find the uploaded objects of {count} {Partitions(problem)} in {topic}. Give all brokers the same remote storage.",
            (ProblemKind.RemoteStorageNotShared, true) =>
                $"팔로워가 {topic}의 파티션 {count}개에서 업로드된 객체를 찾지 못합니다. 모든 브로커에 같은 원격 스토리지를 지정하세요.",
            (ProblemKind.TieringNotStarted, false) =>
                $"Uploads of {topic} have not started, because __remote_log_metadata does not exist. The leader's log has the cause.",
            (ProblemKind.TieringNotStarted, true) => $"__remote_log_metadata가 없어 {topic}의 업로드가 시작되지 않았습니다. 리더의 로그에서 원인을 확인하세요.",
            (ProblemKind.TieringNotEnabled, false) =>
                $"remote.storage.enable has no effect on {topic}. Set barnabas.tiered.storage on every broker and restart them.",
            (ProblemKind.TieringNotEnabled, true) =>
                $"{topic}의 remote.storage.enable이 적용되지 않습니다. 모든 브로커에 barnabas.tiered.storage를 설정하고 다시 시작하세요.",
            (ProblemKind.InternalSingleReplica, false) =>
                "Internal topics have a single replica. Add replicas with barnabas topics set-replication --internal.",
            (ProblemKind.InternalSingleReplica, true) => "내부 토픽의 복제본이 하나뿐입니다. barnabas topics set-replication --internal로 복제본을 늘리세요.",
            (ProblemKind.NoQuorum, false) => "No active controller responds, so partition states may be stale. Start a majority of the controllers.",
            (ProblemKind.NoQuorum, true) => "활성 컨트롤러가 응답하지 않아 파티션 상태가 최신이 아닐 수 있습니다. 과반수의 컨트롤러를 시작하세요.",
            (ProblemKind.DirectoryOffline, false) => $"A log directory of broker {problem.Broker} is offline. Repair the disk and restart the broker.",
            (ProblemKind.DirectoryOffline, true) => $"{problem.Broker}번 브로커의 로그 디렉터리가 오프라인입니다. 디스크를 복구하고 브로커를 다시 시작하세요.",
            (ProblemKind.BrokerUnreachable, false) =>
                $"Broker {problem.Broker} does not respond to the console, so its state is unknown. Check the broker, its advertised address and the network.",
            (ProblemKind.BrokerUnreachable, true) =>
                $"{problem.Broker}번 브로커가 콘솔에 응답하지 않아 상태를 알 수 없습니다. 브로커, advertised.listeners, 네트워크를 확인하세요.",
            (ProblemKind.NodeSilent, false) => $"Broker {problem.Figure:0} is fenced or unreachable. Start it, or decommission it if it is permanently lost.",
            (ProblemKind.NodeSilent, true) =>
                $"{problem.Figure:0}번 브로커가 펜싱되었거나 응답하지 않습니다. 다시 시작하거나, 복구할 수 없으면 클러스터에서 제거하세요.",
            (ProblemKind.VoterDown, false) => $"Controller {problem.Figure:0} is offline or lagging.",
            (ProblemKind.VoterDown, true) => $"{problem.Figure:0}번 컨트롤러가 오프라인이거나 뒤처져 있습니다.",
            (ProblemKind.ConnectUnreachable, false) => "Kafka Connect is unavailable, so the state of the connectors is unknown.",
            (ProblemKind.ConnectUnreachable, true) => "Kafka Connect를 사용할 수 없어 커넥터 상태를 알 수 없습니다.",
            (ProblemKind.ConnectorBlocked, false) => $"Connector {problem.Subject} is blocked or reports a warning.",
            (ProblemKind.ConnectorBlocked, true) => $"{problem.Subject} 커넥터가 대기 중이거나 경고를 보고했습니다.",
            (ProblemKind.Other, _) => $"{problem.Subject}",
            (ProblemKind.DiskNearlyFull, false) => $"A disk of node {problem.Figure:0} is nearly full. Reduce retention or add disk space.",
            (ProblemKind.DiskNearlyFull, true) => $"노드 {problem.Figure:0}의 디스크가 거의 찼습니다. 보존 기간을 줄이거나 공간을 늘리세요.",
            (ProblemKind.ConnectorFailed, false) => $"Connector {problem.Subject} has failed.",
            (ProblemKind.ConnectorFailed, true) => $"커넥터 {problem.Subject}이(가) 실패했습니다.",
            (_, false) => $"The lag of group {problem.Subject} on {problem.Topic} is growing by {count} records/s.",
            (_, true) => $"그룹 {problem.Subject}의 읽기가 {problem.Topic} 쓰기보다 초당 {count}건 느립니다.",
        };
    }

    /// <summary>The warnings that apply to every page.</summary>
    public static IEnumerable<string> Warnings(DataGaps gaps, bool isKorean)
    {
        if (gaps.HasFlag(DataGaps.Stale))
            yield return Of("The cluster is slow to respond. The data shown may be stale.", isKorean);
        if (gaps.HasFlag(DataGaps.Offsets))
            yield return Of("Partial data: rates, and figures marked ≥, omit unavailable partitions.", isKorean);
        if (gaps.HasFlag(DataGaps.Groups))
            yield return Of("Partial data: a group coordinator is unavailable, so groups may be missing or stale.", isKorean);
    }

    /// <summary>The summary of a cluster in which no problem was found.</summary>
    public static string Verdict(DataGaps gaps, bool isKorean) =>
        Of(
            gaps == DataGaps.None ? "The cluster is healthy." : "No problems found, but some checks could not run: data is unavailable or ACLs hide it.",
            isKorean
        );

    /// <summary>Explains the records that a search or an export omits, because they are beyond the last stable offsets.</summary>
    public static string Unstable(long records, bool isKorean) =>
        isKorean
            ? $"레코드 {Count(records)}건이 열린 트랜잭션이 끝나기를 기다리고 있어 포함되지 않습니다. 포함하려면 격리 수준을 read_uncommitted로 바꾸세요."
            : $"Records waiting for an open transaction to end: {Count(records)}. To include them, select the isolation level read_uncommitted.";

    /// <summary>Marks a figure that omits unavailable partitions as a lower bound.</summary>
    public static string AtLeast(string figure, bool isPartial) => isPartial && figure.Length > 0 ? "≥ " + figure : figure;

    public static string Lag(long? lag, bool isPartial) =>
        lag is { } known ? AtLeast(Count(known), isPartial)
        : isPartial ? "?"
        : "";

    /// <summary>The size of the remote tier, or a question mark if it is not reported.</summary>
    public static string RemoteSize(TierRow? tiers) => tiers?.RemoteBytes is { } bytes ? AtLeast(Bytes(bytes), tiers.IsPartial) : "?";

    /// <summary>The upload lag in bytes. If the brokers report only offsets, the records that are not in remote storage.</summary>
    public static string UploadLag(TierRow? tiers, bool isKorean) =>
        tiers switch
        {
            { LagBytes: { } bytes } => AtLeast(Bytes(bytes), tiers.IsPartial),
            { LocalOnlyRecords: { } records } => isKorean ? $"로컬에만 있는 레코드 {Count(records)}건" : $"{Count(records)} records only local",
            _ => "?",
        };

    public static string Count(long number) => number.ToString("N0", CultureInfo.InvariantCulture);

    public static string Clock(DateTimeOffset time) => time.ToLocalTime().ToString("HH:mm:ss 'UTC'zzz", CultureInfo.InvariantCulture);

    public static string Rate(double perSecond) => perSecond.ToString(Math.Abs(perSecond) is > 0 and < 10 ? "0.0" : "N0", CultureInfo.InvariantCulture);

    public static string Milliseconds(double time) => time.ToString(time < 10 ? "0.0" : "0", CultureInfo.InvariantCulture);

    public static string Bytes(long? bytes)
    {
        if (bytes is null)
            return "";
        var (size, unit) = ((double)bytes, 0);
        for (; size >= 1024; unit++)
            size /= 1024;
        return $"{size.ToString(size < 10 ? "0.#" : "0", CultureInfo.InvariantCulture)} {SizeUnits[unit]}";
    }

    private static string Partitions(Problem problem) => problem.Figure == 1 ? "partition" : "partitions";
}
