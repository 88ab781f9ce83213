using Barnabas.Operations.Diagnostics;

namespace Barnabas.WebConsole.Diagnostics;

/// <summary>The Korean templates of the diagnosis, keyed by the cause's code. Evidence that quotes a broker or a worker stays in English.</summary>
internal static class KoreanCauses
{
    private const string LatestSkips = "커밋된 오프셋이 없는 파티션에서는 기본값인 auto.offset.reset=latest를 사용하는 컨슈머가 기존 레코드를 건너뜁니다.";

    private const string Remains = " 이 항목은 조치한 뒤에도 최대 5분 동안 표시되므로, 이 때문에 조치를 반복하지 마세요.";

    public static string TemplateOf(StepKind step) =>
        step switch
        {
            StepKind.AbortTransaction =>
                "이 트랜잭션을 중단(abort)하면 파티션이 풀리지만, 이 파티션에 있는 그 트랜잭션의 레코드는 영구히 버려집니다. 실행: {command}",
            StepKind.RewindGroup =>
                "보존된 레코드를 모두 읽으려면 그룹의 컨슈머를 중지하고, 비어 있는 파티션을 포함해 유효한 오프셋이 없는 모든 파티션을 재설정하세요. "
                    + "이 파티션에서 이미 처리한 레코드는 다시 전달됩니다. 컨슈머가 구독하는 토픽 중 그룹의 오프셋이 전혀 없고 명령에도 없는 토픽은 "
                    + "--topic으로 추가하세요. 그러지 않으면 중지된 동안 도착한 레코드를 건너뛸 수 있습니다. "
                    + "미리 확인한 뒤 --dry-run을 --execute로 바꾸세요: {command}",
            StepKind.RewindSink => "그다음 커넥터를 중지하고 그룹을 재설정한 뒤 재개하세요. S3 같은 스토리지 싱크는 대신 복구 절차를 따르세요. "
                + "토픽에 보존된 모든 레코드가 이 싱크에만 다시 전달됩니다. "
                + "레코드를 덧붙이는 대상에는 중복이 생깁니다. 키로 갱신하는 대상은 싱크가 따라잡을 때까지 이전 값을 가지며, "
                + "다른 파티션이나 프로그램에서 온 그 키의 변경은 사라질 수 있습니다. 그래도 괜찮다면 미리 확인한 뒤 --dry-run을 --execute로 바꾸세요: {command}",
            StepKind.RewindByProcedure => "그룹의 컨슈머를 중지하거나 시작하기 전에 다음을 참고하세요: " + Procedures.ReadAgain,
            _ => "트랜잭션, 끝을 넘은 오프셋 또는 읽지 못한 항목 때문에 재설정이 안전하지 않으므로 아직 그룹을 중지하거나 오프셋을 바꾸지 마세요. "
                + "barnabas explain group NAME이 보고하는 다른 항목을 먼저 해결하세요.",
        };

    public static IReadOnlyDictionary<string, (string Problem, string Remedy)> Templates { get; } =
        new Dictionary<string, (string, string)>
        {
            ["topic-missing"] = ("{topic} 토픽이 존재하지 않습니다.", "이름(대소문자 구분)이 맞는지, 프로듀서가 이 클러스터를 사용하는지 확인하세요."),
            ["similar-topic"] = ("{topic} 토픽에 레코드가 없고, 이름이 비슷한 토픽이 있습니다.", "{similar} 토픽을 찾으셨나요?"),
            ["nothing-produced"] = (
                "{topic}에 레코드가 기록된 적이 없습니다.",
                "프로듀서의 토픽과 bootstrap.servers, 전송 결과를 매번 확인하는지, 종료 전에 flush하는지 확인하세요."
            ),
            ["no-new-records"] = (
                "{seconds}초 동안 {topic}에 기록된 레코드가 없습니다. 이전 레코드는 최대 {records}건 보존되어 있습니다.",
                "새 레코드가 있어야 한다면 프로듀서가 실행 중인지, 전송 결과를 매번 확인하는지, 종료 전에 flush하는지 확인하세요."
            ),
            ["records-deleted"] = (
                "{topic}의 모든 레코드가 보존 정책이나 요청에 따라 삭제되었습니다. 최대 {records}건이 기록되었습니다.",
                "토픽의 retention.ms와 retention.bytes를 확인하세요."
            ),
            ["topic-compacted"] = (
                "{topic} 토픽은 컴팩션되므로 키마다 최신 레코드만 보존합니다. 레코드 수가 오프셋 범위보다 훨씬 적을 수 있습니다.",
                "컴팩션으로 제거된 레코드는 다시 읽을 수 없습니다. 모든 레코드가 필요하다면 cleanup.policy=delete인 토픽을 사용하세요."
            ),
            ["writes-rejected"] = (
                "{seconds}초 전에 브로커가 {client} 클라이언트의 {topic} 쓰기를 {error} 오류로 거부했습니다: {detail}.",
                "{remedy}" + Remains
            ),
            ["below-min-isr"] = (
                "{partitions}의 동기화된 복제본이 {minIsr}개(min.insync.replicas) 미만이어서 acks=all 쓰기가 거부되고 새 레코드가 보이지 않습니다.",
                "다음 브로커를 시작하거나 로그를 확인하세요: {brokers}."
            ),
            ["permission-denied"] = (
                "{seconds}초 전에 브로커가 {client} 클라이언트의 {resource} {name}에 대한 {operation} 작업을 거부했습니다.",
                "그 클라이언트에 접근을 허용해야 한다면 kafka-acls.sh로 해당 주체의 ACL을 추가하세요. 컨슈머는 그룹과 토픽의 Read 권한이, "
                    + "프로듀서는 토픽의 Write 권한이 필요합니다. 두 권한 모두 Describe를 포함합니다."
                    + Remains
            ),
            ["permission-missing"] = (
                "이 진단을 실행한 주체에게 {resource} {name}에 대한 {operation} 권한이 없습니다.",
                "애플리케이션이 같은 주체를 사용하고 접근을 허용해야 한다면 kafka-acls.sh로 이 작업의 ACL을 추가하세요."
            ),
            ["partition-offline"] = (
                "리더가 없는 파티션은 읽거나 쓸 수 없습니다: {partitions}.",
                "복제본이 있는 브로커를 시작하세요: {brokers}. 이미 실행 중이면 barnabas cluster health로 로그 디렉터리를 확인하세요."
            ),
            ["open-transaction"] = (
                "{transactionalId}의 트랜잭션이 {seconds}초 동안 열려 있어 {partitions}의 read_committed 컨슈머를 막고 있습니다. 타임아웃은 "
                    + "{timeoutSeconds}초입니다.",
                "프로듀서가 커밋하지 않는 이유를 확인하세요. 타임아웃되거나 같은 transactional.id의 새 프로듀서가 시작되면 트랜잭션이 "
                    + "중단(abort)되고 그 레코드는 버려집니다. 참고: "
                    + Procedures.OpenTransaction
            ),
            ["long-transaction"] = (
                "{transactionalId} 프로듀서가 {seconds}초 동안 열려 있는 트랜잭션에 쓰고 있습니다. 트랜잭션이 끝날 때까지 {partitions}의 "
                    + "read_committed 컨슈머는 이후 레코드를 받지 못합니다. 타임아웃은 {timeoutSeconds}초입니다.",
                "지연을 줄이려면 프로듀서가 더 자주 커밋하게 하세요."
            ),
            ["hanging-transaction"] = (
                "{transactionalId}의 트랜잭션이 {partition}의 오프셋 {offset}에서 열려 있지만 코디네이터에는 없습니다. read_committed 컨슈머를 막고 "
                    + "있으며, 타임아웃되지 않습니다.",
                "어떤 코디네이터도 이 트랜잭션을 완료하지 않습니다."
            ),
            ["unlisted-transaction"] = (
                "어떤 코디네이터에도 없는 {producerId} 프로듀서의 트랜잭션이 {partition}의 오프셋 {offset}에서 " + "read_committed 컨슈머를 막고 있습니다.",
                "{remainingSeconds}초 후에 다시 진단하세요. 마지막 레코드가 브로커의 "
                    + "transaction.max.timeout.ms({timeoutSeconds}초)보다 오래되면 멈춘 트랜잭션으로 판정합니다."
            ),
            ["unidentified-transaction"] = (
                "열린 트랜잭션이 {partition}의 오프셋 {offset}에서 read_committed 컨슈머를 막고 있습니다. 트랜잭션 ID는 확인하지 못했습니다.",
                "프로듀서가 아직 커밋할 수 있습니다. 모든 브로커가 실행 중일 때 토픽의 Read, 모든 트랜잭션 ID의 Describe, 클러스터의 "
                    + "DescribeConfigs 권한으로 다시 진단하세요. 참고: "
                    + Procedures.HangingTransaction
            ),
            ["pending-offsets"] = (
                "열린 트랜잭션이 {group} 그룹의 {partitions} 오프셋을 {seconds}초 이상 커밋하지 않고 있습니다. 트랜잭션이 "
                    + "끝날 때까지 이 파티션을 할당받는 컨슈머는 UNSTABLE_OFFSET_COMMIT을 받고 대기합니다.",
                "오프셋을 바꾸지 마세요. 오프셋을 보낸 프로듀서를 확인하세요. barnabas transactions list에 Ongoing으로 "
                    + "표시됩니다. 참고: "
                    + Procedures.OpenTransaction
            ),
            ["no-consumers"] = (
                "이 주체가 볼 수 있는 그룹 중 {topic} 토픽의 멤버나 커밋된 오프셋이 있는 그룹이 없습니다.",
                "컨슈머의 토픽과 bootstrap.servers, 그리고 로그에 그룹 접근 거부가 있는지 확인하세요. 파티션을 직접 할당하고 커밋하지 않는 "
                    + "컨슈머는 보이지 않습니다. "
                    + LatestSkips
            ),
            ["group-missing"] = (
                "{group} 그룹이 존재하지 않습니다. 멤버도 커밋된 오프셋도 없습니다.",
                "Spark처럼 파티션을 직접 할당하고 커밋하지 않는 컨슈머는 그룹을 만들지 않습니다. 그 밖의 컨슈머는 group.id와 "
                    + "bootstrap.servers, subscribe 후에 poll하는지, 토픽 이름이 맞는지 확인하세요. 일부 클라이언트는 토픽이 "
                    + "생길 때까지 그룹에 참여하지 않습니다. "
                    + LatestSkips
            ),
            ["coordinator-unavailable"] = (
                "{group} 그룹의 코디네이터를 사용할 수 없어 컨슈머가 참여하거나 커밋할 수 없습니다: {detail}",
                "브로커와 오프셋 토픽을 검사하는 barnabas cluster health를 실행하세요."
            ),
            ["join-rejected"] = ("{seconds}초 전에 {client} 클라이언트가 {error} 오류로 {group} 그룹에 참여하지 못했습니다: {detail}.", "{remedy}" + Remains),
            ["no-members"] = (
                "{group} 그룹에 멤버가 없습니다. 커밋된 오프셋이 있는 파티션의 랙은 {lag}입니다.",
                "컨슈머를 시작하세요. 이미 실행 중이면 로그를 확인하고, max.poll.interval.ms 이내에 poll하는지 확인하세요. "
                    + LatestSkips
                    + " 다시 만든 토픽에는 커밋된 오프셋이 없습니다."
            ),
            ["group-without-offsets"] = (
                "{group} 그룹에 멤버가 없고, 이 주체가 조회할 수 있는 토픽에 커밋된 오프셋도 없어 위치를 알 수 없습니다. 오프셋은 토픽을 삭제하면 다시 만들더라도 함께 삭제되고, "
                    + "offsets.retention.minutes가 지나면 만료될 수 있습니다.",
                LatestSkips + " 컨슈머를 시작하기 전에 참고하세요: " + Procedures.ReadAgain
            ),
            ["offsets-missing"] = (
                "{group} 그룹에 멤버가 없고, 레코드가 최대 {records}건 있는 {partitions}에 커밋된 오프셋이 없어 그 위치를 알 수 없습니다. 새 "
                    + "파티션이거나, 마지막 실행 때 비어 있었거나, 컨슈머의 assign() 호출에서 빠진 파티션일 수 있습니다.",
                LatestSkips + " earliest를 사용하는 컨슈머는 이 레코드를 읽습니다."
            ),
            ["nothing-assigned"] = (
                "구독과 일치하는 토픽이 없어 {group} 그룹의 멤버에게 할당된 파티션이 없습니다.",
                "토픽 이름을 확인하세요. 패턴은 이름 전체와 일치해야 하며, 컨슈머에게 Describe 권한이 있는 토픽에만 적용됩니다."
            ),
            ["unassigned-topic"] = (
                "{group} 그룹의 멤버가 {topic} 토픽을 구독하지만, 그 파티션을 할당받은 멤버가 없습니다.",
                "새 토픽이면 컨슈머가 메타데이터를 갱신할 때까지 기다리세요(기본값은 5분 이내). 그렇지 않으면 모든 멤버에게 이 토픽의 Describe 권한이 "
                    + "있는지 확인하세요. KafkaJS 같은 일부 클라이언트는 그룹 리더의 토픽만 할당합니다. 멤버의 구독이 서로 다르면 다음을 참고하세요: "
                    + Procedures.SeparateGroups
            ),
            ["partial-assignment"] = (
                "{group} 그룹은 멤버 없이 오프셋을 커밋하므로 컨슈머가 파티션을 직접 할당합니다. 레코드가 있는데도 {seconds}초 동안 "
                    + "{partitions}에는 커밋하지 않았습니다.",
                "assign() 호출이 나중에 추가된 파티션까지 모두 포함하는지 확인하세요. " + LatestSkips
            ),
            ["started-at-end"] = (
                "{group} 그룹이 {topic}의 끝에 있고, {seconds}초 동안 기록된 레코드가 없습니다. 보존된 레코드(최대 {records}건)를 이미 읽었거나, "
                    + "새 그룹의 기본 동작대로 그 일부나 전부를 지나서 시작했습니다. 오프셋만으로는 구분할 수 없습니다.",
                "레코드가 도착했는지 애플리케이션에서 확인하세요. 프로듀서에서 전송에 실패한 레코드는 도착하지 않으며, read_committed 컨슈머는 "
                    + "중단된 트랜잭션의 레코드도 받지 않습니다. 둘 다 재설정으로 복구되지 않으므로 프로듀서의 로그를 먼저 확인하세요. "
                    + "그룹이 건너뛴 레코드는 다음을 참고하세요: "
                    + Procedures.ReadAgain
            ),
            ["no-committed-offsets"] = (
                "{group} 그룹이 레코드가 최대 {records}건 있는 {partitions}에 오프셋을 커밋하지 않아 그 위치를 알 수 없습니다. 기본값인 "
                    + "auto.offset.reset=latest에 따라 레코드를 건너뛰었을 수 있습니다. 첫 커밋 전에 멈췄거나 쿼터로 제한되었거나, 커밋하지 않는 그룹일 "
                    + "수도 있습니다.",
                "컨슈머의 로그와 쿼터, 레코드가 도착했는지를 확인하세요. 건너뛴 레코드는 다음을 참고하세요: " + Procedures.ReadAgain
            ),
            ["offset-before-start"] = (
                "{group} 그룹이 커밋하기 전에 {partitions}의 레코드가 최대 {deleted}건 삭제되었습니다. 예를 들어 그룹의 오프셋은 {offset}이고 "
                    + "로그는 {start}에서 시작합니다. 기본값인 auto.offset.reset=latest이면 남은 레코드(최대 {records}건)도 건너뜁니다.",
                "재발을 막으려면 토픽의 보존 기간을 늘리세요."
            ),
            ["offset-after-end"] = (
                "{group} 그룹의 오프셋이 {partitions}의 끝을 넘었습니다. 예를 들어 그룹의 오프셋은 {offset}이고 로그는 {end}에서 끝납니다.",
                "오프셋을 직접 설정했는지, 다른 클러스터에서 복사했는지, 로그가 잘렸는지 확인하세요. 컨슈머는 다음에 시작할 때 이 파티션에 "
                    + "auto.offset.reset을 적용합니다. 기본값인 latest는 보존된 모든 레코드를 건너뛰고, earliest는 이미 처리한 레코드도 다시 전달합니다."
            ),
            ["lag-without-records"] = (
                "{partitions}에서 {group} 그룹의 랙은 트랜잭션 마커, 중단된 레코드, 컴팩션된 오프셋뿐입니다. 대기 중인 커밋된 레코드는 없습니다.",
                "오프셋을 바꾸지 마세요. read_committed 컨슈머는 중단된 레코드를 받지 않습니다. 레코드가 더 있어야 한다면 프로듀서가 트랜잭션을 "
                    + "커밋하는지 확인하세요."
            ),
            ["dead-member"] = (
                "{group} 그룹이 {member} 멤버를 기다리고 있습니다. 이 멤버는 {seconds}초 동안 하트비트를 보내지 않았으며 종료되었을 수 있습니다.",
                "session.timeout.ms({timeoutSeconds}초)가 만료될 때까지 {remainingSeconds}초 기다리세요. 종료 전에 close한 컨슈머는 즉시 그룹을 " + "떠납니다."
            ),
            ["busy-member"] = (
                "{group} 그룹의 리밸런스가 {member} 멤버를 {seconds}초 동안 기다렸습니다. 이 멤버는 하트비트는 보내지만 poll하지 않습니다.",
                "그 컨슈머가 무엇을 하고 있는지 확인하세요. 그룹은 최대 max.poll.interval.ms 동안 기다립니다. 배치 처리가 이만큼 걸린다면 "
                    + "max.poll.records를 낮추세요."
            ),
            ["rebalance-waiting"] = (
                "{group} 그룹의 리밸런스가 {seconds}초 동안 끝나지 않았습니다. 종료되었거나 poll하지 않는 멤버를 기다리고 있습니다.",
                "기다리세요. 종료된 멤버는 session.timeout.ms(기본 45초), poll하지 않는 멤버는 max.poll.interval.ms(5분)가 지나면 제거됩니다."
            ),
            ["repeated-rebalances"] = (
                "{seconds}초 동안 멤버가 {group} 그룹을 {count}번 떠났고, 그때마다 리밸런스가 일어났습니다. 마지막 사유: {detail}.",
                "컨슈머가 비정상 종료되거나 요청마다 새로 생성되는지 확인하세요. 배치 처리가 max.poll.interval.ms보다 오래 걸린다면 "
                    + "max.poll.records를 낮추세요."
            ),
            ["sink-rebalances"] = (
                "{seconds}초 동안 싱크의 태스크가 {group} 그룹을 {count}번 떠났습니다. 마지막 사유: {detail}.",
                "커넥터를 중지하거나 다시 시작하거나 설정을 바꿀 때마다 발생합니다. 그런 적이 없다면 워커의 로그에서 "
                    + "max.poll.interval.ms를 초과한 배치를 찾으세요."
            ),
            ["idle-members"] = (
                "{group} 그룹은 파티션 {count}개에 멤버가 {members}개여서 다음 멤버는 아무것도 받지 않습니다: {idle}.",
                "그룹은 각 파티션을 한 멤버에게만 할당하고 나머지 멤버는 대기합니다. 모든 컨슈머가 모든 레코드를 받아야 한다면 다음을 참고하세요: "
                    + Procedures.SeparateGroups
            ),
            ["different-subscriptions"] = (
                "{group} 그룹 멤버들의 구독이 서로 다릅니다. {member}: {topics}. {otherMember}: {otherTopics}. 이렇게 해도 동작하지만, 함께 "
                    + "리밸런스되고 공통 토픽의 파티션을 나누어 읽습니다.",
                "각 애플리케이션이 레코드를 받는지 확인하세요. 실수로 그룹을 공유하고 있다면 다음을 참고하세요: " + Procedures.SeparateGroups
            ),
            ["different-applications"] = (
                "{group} 그룹 멤버들의 클라이언트 ID가 서로 무관합니다: {clients}. 각각 레코드의 일부만 받습니다.",
                "같은 애플리케이션의 인스턴스라면 정상입니다. 각각 모든 레코드를 받아야 한다면 다음을 참고하세요: " + Procedures.SeparateGroups
            ),
            ["shared-console-group"] = (
                "{group} 그룹의 콘솔 컨슈머 {members}개가 파티션을 나누어 읽습니다. 다른 컨슈머의 레코드는 출력하지 않습니다.",
                "각 컨슈머가 모든 레코드를 출력하게 하려면 --group과 컨슈머 속성 파일의 group.id를 생략하세요. --from-beginning을 추가하지 않으면 "
                    + "기존 레코드는 건너뜁니다. 그룹의 오프셋은 바뀌지 않습니다."
            ),
            ["stuck-member"] = (
                "{group} 그룹의 {member} 멤버가 {seconds}초 동안 {partition}의 오프셋 {offset}에 머물렀으며, 랙은 {lag}입니다. 다음 레코드는 "
                    + "기록된 지 1분이 넘었습니다.",
                "그 컨슈머의 로그에서 반복해서 실패하는 레코드나 멈춘 호출을 찾고, 커밋하는지 확인하세요. 쿼터로 제한되거나 체크포인트에서만 "
                    + "커밋하는 컨슈머도 똑같이 보입니다. 레코드를 보려면 다음을 실행하세요: kafka-console-consumer.sh --bootstrap-server "
                    + "HOST:PORT --topic {topic} --partition {index} --offset {offset} --max-messages 1 --isolation-level read_committed"
            ),
            ["slow-consumer"] = (
                "{group} 그룹이 {topic}의 프로듀서보다 느립니다. {seconds}초 동안 그룹의 오프셋은 {consumed}, 끝 오프셋은 {produced}만큼 "
                    + "증가했습니다. 커밋된 오프셋이 있는 파티션의 랙은 {lag}입니다.",
                "계속된다면 쿼터를 확인하고, 처리 속도를 높이거나 파티션 수만큼까지 멤버를 늘리세요. 현재 파티션 {count}개에 멤버가 {members}개 " + "있습니다."
            ),
            ["connector-missing"] = ("이 Connect 클러스터에 {connector} 커넥터가 없습니다.", "이름(대소문자 구분)과 워커 주소를 확인하세요."),
            ["connector-failed"] = (
                "{connector} 커넥터가 실패했습니다({instance}): {detail}",
                "원인을 해결한 뒤 POST /connectors/NAME/restart?includeTasks=true&onlyFailed=true로 다시 시작하세요."
            ),
            ["connector-paused"] = ("{connector} 커넥터가 {state} 상태입니다.", "의도한 것이 아니라면 PUT /connectors/NAME/resume으로 재개하세요."),
            ["connector-not-running"] = (
                "{connector} 커넥터에 실행 중인 태스크가 없습니다.",
                "방금 만들었거나 워커가 떠난 직후라면 기다리세요. 그렇지 않다면 워커의 로그와, 커넥터의 필터에 맞는 테이블, 토픽 또는 파일이 있는지 "
                    + "확인하세요."
            ),
            ["connector-waiting"] = ("{connector} 커넥터가 대기 중입니다({instance}): {detail}", "그 원인을 해결하세요. 커넥터는 자동으로 재시도합니다."),
            ["replica-differs"] = ("{connector}의 {instance} 보고: {detail}", "안내된 단계를 따르세요. 재시작해도 차이는 해소되지 않습니다."),
            ["connector-buffering"] = (
                "{connector} 커넥터가 레코드 {records}건을 버퍼에 두고 있으며 {seconds}초 동안 하나도 전달하지 않았습니다. 대기 조건: {detail}.",
                "레코드는 유실되지 않으며, 조건이 충족되면 전달됩니다."
            ),
            ["connector-skipping"] = (
                "{connector} 커넥터가 레코드 {read}건 중 {skipped}건을 건너뛰고 {deadLettered}건을 데드 레터 토픽으로 보냈습니다. 마지막 사유: " + "{detail}",
                "이 레코드는 재시도되지 않으며, 다시 시작하거나 설정을 바꾸면 이 집계가 초기화됩니다. "
                    + "그때까지는 복구한 뒤에도 이 항목이 표시되므로 복구는 한 번만 하세요. 복구 절차: "
                    + Procedures.SkippedRecords
                    + " . 먼저 원인을 해결하세요. 컨버터는 레코드 형식과 맞아야 합니다. 일반 JSON에는 JsonConverter의 "
                    + "schemas.enable=false가 필요합니다."
            ),
            ["connector-lost-records"] = (
                "{connector} 커넥터에서 레코드 {records}건이 전달되지도 데드 레터로 보내지지도 않고 유실되었습니다. 마지막 사유({time}): {detail}",
                "원인을 해결하고 대상 시스템의 누락된 데이터를 복구하세요. 이 항목은 집계를 지울 때까지 표시됩니다. 참고: " + Procedures.LostRecords
            ),
            ["connector-log-changed"] = (
                "{connector} 커넥터가 읽는 로그가 바뀌었습니다. 보고 내용({time}): {detail}",
                "대상 시스템과 토픽을 비교하세요. 이 항목은 지울 때까지 표시됩니다. 참고: " + Procedures.LostRecords
            ),
            ["connector-ignoring"] = (
                "{connector} 커넥터가 레코드 {read}건 중 {ignored}건을 의도적으로 무시했습니다. 마지막 사유: {detail}",
                "대상 시스템에 이 레코드가 필요하면 사유에 나온 설정을 바꾸세요."
            ),
            ["connector-filtering"] = (
                "{connector} 커넥터의 변환이 레코드 {read}건 중 {filtered}건을 버렸고, 전달된 레코드는 없습니다.",
                "변환과 조건자(predicate)를 negate 설정까지 포함해 확인하세요."
            ),
            ["source-idle"] = (
                "{connector} 소스 커넥터가 {seconds}초 동안 레코드를 읽지 않았습니다. 태스크 시작 이후에는 {read}건을 읽었습니다.",
                "소스에 커넥터의 필터에 맞는 새 데이터가 있는지 확인하세요. 소스 커넥터는 저장된 오프셋에서 재개하며 이전 데이터를 다시 읽지 " + "않습니다."
            ),
            ["login-failed"] = (
                "{seconds}초 전에 {listener} 리스너에서 {address}의 로그인이 실패했습니다: {detail}.",
                "이 애플리케이션의 로그인이라면 사용자 이름, 비밀번호, sasl.mechanism 또는 인증서를 바로잡으세요. 클라이언트는 로그인 전에 그룹이나 토픽을 "
                    + "밝히지 않습니다."
            ),
            ["protocol-mismatch"] = (
                "{seconds}초 전에 {listener} 리스너가 {address}의 연결을 거부했습니다: {detail}.",
                "이 애플리케이션의 연결이라면 security.protocol을 리스너와 같게 설정하거나 다른 리스너의 포트를 사용하세요."
            ),
            ["no-controller"] = (
                "활성 컨트롤러가 응답하지 않고 다음 브로커도 응답하지 않습니다: {brokers}. 컨트롤러가 없으면 장애가 난 복제본이 교체되지 않으므로 그 복제본이 "
                    + "필요한 쓰기가 실패합니다.",
                "과반수의 컨트롤러와 이 브로커들을 시작하세요. 그때까지 클러스터가 보고하는 리더와 ISR은 최신이 아닐 수 있습니다."
            ),
            ["no-members-lag-unknown"] = (
                "{group} 그룹에 멤버가 없습니다. 일부 오프셋을 읽지 못해 랙은 알 수 없습니다.",
                "컨슈머를 시작하세요. 이미 실행 중이면 로그를 확인하세요."
            ),
            ["left-without-commit"] = (
                "{client} 클라이언트가 {seconds}초 전에 {group} 그룹에 참여했다가 오프셋을 커밋하지 않고 떠났습니다.",
                "poll을 반복해서 호출하세요. 첫 poll은 그룹에 참여만 하고 레코드를 반환하지 않는 경우가 많습니다. 레코드를 받았다면 커밋하는지 확인하세요."
            ),
            ["started-at-latest"] = (
                "{group} 그룹의 {client} 클라이언트가 {seconds}초 전에 커밋된 오프셋 없이 {topic}의 끝에서 시작해 기존 레코드를 " + "건너뛰었습니다.",
                "Kafka의 기본값인 auto.offset.reset=latest의 동작입니다. 새 그룹에는 earliest를 설정하세요. 건너뛴 레코드는 다음을 "
                    + "참고하세요: "
                    + Procedures.ReadAgain
            ),
            ["resumed-at-end"] = (
                "{group} 그룹의 {client} 클라이언트가 {seconds}초 전에 이전 실행이 커밋한 오프셋에서 이어서 시작했습니다. 그 오프셋은 " + "{topic}의 끝입니다.",
                "커밋된 오프셋이 있는 그룹에는 auto.offset.reset이 적용되지 않으므로 새 레코드만 받습니다. 이전 레코드는 다음을 참고하세요: "
                    + Procedures.ReadAgain
            ),
            ["member-without-records"] = (
                "{group} 그룹의 {member} 멤버에게는 레코드가 기록된 적 없는 파티션만 할당되었습니다: {partitions}. 모든 레코드는 다른 멤버가 " + "받습니다.",
                "키가 같은 레코드는 한 파티션에 기록되고 한 멤버만 읽습니다. 컨슈머마다 모든 레코드가 필요하면 다음을 참고하세요: " + Procedures.SeparateGroups
            ),
            ["brokers-unreachable"] = (
                "다음 브로커가 이 클라이언트에 응답하지 않아 그 파티션, 그룹, 거부된 요청을 알 수 없습니다: {brokers}.",
                "브로커가 실행 중인지, advertised.listeners와 이 머신에서의 네트워크를 확인하세요."
            ),
            ["not-authorized"] = (
                "이 진단을 실행한 주체에게 다음 항목의 Describe 권한이 없습니다: {part}.",
                "애플리케이션이 같은 주체를 사용한다면 이것이 원인입니다. 컨슈머는 그룹과 토픽의 Read 권한이 필요합니다. 그렇지 않다면 그룹과 "
                    + "토픽의 Describe 권한이 있는 주체로 다시 진단하세요."
            ),
            ["unreadable"] = ("읽지 못했습니다({part}): {detail}", "barnabas cluster health를 실행한 뒤 다시 진단하세요."),
            ["rejections-unknown"] = (
                "다른 클라이언트의 거부된 쓰기와 작업은 알 수 없습니다. Barnabas 브로커만, 클러스터의 Describe 권한이 있는 주체에게 이를 보고합니다.",
                "클라이언트와 브로커의 로그를 확인하세요. 클라이언트의 권한을 시험하려면 그 자격 증명으로 다시 진단하세요."
            ),
            ["progress-unknown"] = (
                "로그에 더 뒤의 오프셋이 있는데도 {group} 그룹이 {seconds}초 동안 {partitions}에 커밋하지 않았습니다. 멈췄거나, 드물게 커밋하거나, "
                    + "커밋하지 않는 그룹일 수 있습니다.",
                "barnabas explain group NAME --observe-seconds 70처럼 커밋 주기보다 오래 관찰하세요."
            ),
            ["lag-unconfirmed"] = (
                "{group} 그룹이 {seconds}초 동안 {partitions}에 커밋하지 않았습니다. 멈췄거나, 랙이 트랜잭션 마커와 중단된 레코드뿐입니다. 진단이 "
                    + "판단할 만큼 로그를 읽지 못했습니다.",
                "컨슈머의 로그를 확인하세요. 이 주체에게 토픽의 Read 권한이 없다면 권한이 있는 주체로 다시 진단하세요."
            ),
            ["deleted-offset-unknown"] = (
                "{group} 그룹이 커밋하기 전에 {partitions}의 마지막 오프셋이 삭제되었습니다. 레코드가 아니라 트랜잭션 마커였을 수 있습니다.",
                "프로듀서가 트랜잭션을 사용한다면 누락된 레코드는 없습니다. 그룹이 다시 커밋하기 전까지는 기본값인 auto.offset.reset=latest로 "
                    + "시작하는 컨슈머가 시작 전에 기록된 레코드를 건너뜁니다."
            ),
            ["sink-progress-unknown"] = (
                "{group} 그룹은 싱크 커넥터의 그룹이며 {seconds}초 동안 {partitions}에 커밋하지 않았습니다. 싱크는 커밋하기 전에 레코드를 버퍼에 "
                    + "둘 수 있습니다.",
                "커넥터의 레코드 수로만 확인할 수 있습니다. Barnabas 워커라면 barnabas explain connector NAME을 실행하고, 그렇지 않다면 워커의 "
                    + "로그를 확인하세요."
            ),
            ["share-progress-unknown"] = (
                "{group} 그룹은 멤버가 {members}개인 공유 그룹이며, 이 진단은 그 진행 상황을 검사하지 않습니다.",
                "기본값인 share.auto.offset.reset=latest이면 공유 그룹은 토픽을 처음 읽기 전에 기록된 레코드를 건너뜁니다. 시작 오프셋은 "
                    + "kafka-share-groups.sh --describe --offsets로 확인하세요."
            ),
            ["members-unknown"] = (
                "{group} 그룹은 {type} 그룹이며, 이 진단은 그 멤버를 검사하지 않습니다.",
                "kafka-streams-groups.sh처럼 그룹 유형에 맞는 도구로 확인하세요."
            ),
            ["counts-unknown"] = (
                "워커가 {connector}의 레코드 수를 보고하지 않아 버퍼에 있거나 건너뛴 레코드를 알 수 없습니다. Barnabas 워커만 이를 보고합니다.",
                "워커의 로그와 메트릭을 확인하세요."
            ),
            ["other-cluster"] = (
                "{connector} 커넥터가 다른 Kafka 클러스터에서 읽을 수 있어 그룹과 토픽을 검사하지 않았습니다.",
                "그 클러스터의 브로커를 지정해 barnabas explain group {group} 명령을 실행하세요."
            ),
            ["omitted"] = ("진단에서 {count}개가 생략되었습니다({part}).", "그룹이나 토픽 하나에 대해 barnabas explain을 실행하세요."),
        };
}
