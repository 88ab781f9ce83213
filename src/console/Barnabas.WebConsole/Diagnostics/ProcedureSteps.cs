using Barnabas.Operations.Diagnostics;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Diagnostics;

/// <summary>The manual's repair procedures, as a user of the console carries them out.</summary>
/// <param name="Action">The button that the steps name.</param>
/// <param name="Steps">The steps, in order.</param>
internal sealed record ProcedureSteps(RemedyAction Action, params (string English, string Korean)[] Steps)
{
    private static readonly (string, string) GiveEveryPartitionAnOffset = (
        "In every subscribed partition without a committed offset, even an empty one, reset the group to Earliest. Otherwise a consumer may skip the "
            + "records that arrive while it is stopped.",
        "구독하는 파티션 중 커밋된 오프셋이 없는 파티션은 비어 있더라도 모두 첫 레코드로 재설정하세요. 그러지 않으면 중지된 동안 도착한 레코드를 건너뛸 수 있습니다."
    );

    private static readonly (string, string) ClearLost = (
        "After you have repaired the destination, clear the count of lost records.",
        "대상 시스템을 복구한 뒤 유실 레코드 집계를 지우세요."
    );

    public static IReadOnlyDictionary<string, ProcedureSteps> ByReference { get; } =
        new Dictionary<string, ProcedureSteps>
        {
            [Procedures.ReadAgain] = new(
                RemedyAction.ResetGroup,
                (
                    "Resolve any open transaction that this diagnosis reports, and stop the group's consumers.",
                    "이 진단에 표시된 열린 트랜잭션을 먼저 해결하고, 그룹의 컨슈머를 중지하세요."
                ),
                GiveEveryPartitionAnOffset,
                (
                    "Reset the affected partitions to Earliest or to a timestamp, and start the consumers. This repeats any processed records.",
                    "해당 파티션을 첫 레코드나 특정 시각으로 재설정하고 컨슈머를 시작하세요. 이미 처리한 레코드도 다시 전달됩니다."
                )
            ),
            [Procedures.SeparateGroups] = new(
                RemedyAction.None,
                ("Stop all consumers of the group.", "그룹의 모든 컨슈머를 중지하세요."),
                GiveEveryPartitionAnOffset,
                (
                    "Set every partition of the new group: kafka-consumer-groups.sh --bootstrap-server HOST:PORT --group NEW --topic TOPIC:PARTITION "
                        + "--reset-offsets --to-offset OFFSET --execute. Use the committed offset of the old group.",
                    "새 그룹의 모든 파티션에 기존 그룹의 커밋된 오프셋을 지정하세요: kafka-consumer-groups.sh --bootstrap-server HOST:PORT --group NEW "
                        + "--topic TOPIC:PARTITION --reset-offsets --to-offset OFFSET --execute"
                ),
                (
                    "If the applications shared a topic, each has missed records. Reset both groups to Earliest in it, which repeats processed records.",
                    "같은 토픽을 읽었다면 두 애플리케이션 모두 놓친 레코드가 있습니다. 그 토픽에서는 두 그룹을 첫 레코드로 재설정하세요. 이미 처리한 레코드도 다시 전달됩니다."
                ),
                ("Start both applications, the moved one with the new group.id.", "옮긴 애플리케이션에 새 group.id를 설정하고 두 애플리케이션을 시작하세요.")
            ),
            [Procedures.OpenTransaction] = new(
                RemedyAction.None,
                (
                    "Find the transaction: barnabas transactions --bootstrap-server HOST:PORT list shows it as Ongoing.",
                    "트랜잭션을 찾으세요. barnabas transactions --bootstrap-server HOST:PORT list에 Ongoing으로 표시됩니다."
                ),
                (
                    "If its producer is running, let it commit. If the application recovers its transactions, as Flink does, restore it before the timeout.",
                    "프로듀서가 실행 중이면 커밋할 때까지 기다리세요. Flink처럼 트랜잭션을 복구하는 애플리케이션이라면 타임아웃 전에 복원하세요."
                ),
                (
                    "Otherwise abort it, which discards its records and offsets: barnabas transactions --bootstrap-server HOST:PORT "
                        + "forceTerminateTransaction --transactionalId ID",
                    "그 밖의 경우에는 중단하세요. 트랜잭션의 레코드와 오프셋은 버려집니다: barnabas transactions --bootstrap-server HOST:PORT "
                        + "forceTerminateTransaction --transactionalId ID"
                )
            ),
            [Procedures.HangingTransaction] = new(
                RemedyAction.None,
                (
                    "Start all brokers, and run this as a super user, with transaction.max.timeout.ms in minutes: barnabas transactions --bootstrap-server "
                        + "HOST:PORT find-hanging --topic TOPIC --max-transaction-timeout MINUTES",
                    "모든 브로커를 시작하고, transaction.max.timeout.ms를 분 단위로 지정해 슈퍼 유저로 실행하세요: barnabas transactions --bootstrap-server "
                        + "HOST:PORT find-hanging --topic TOPIC --max-transaction-timeout MINUTES"
                ),
                (
                    "Only if it is listed, abort it, which permanently discards its records: barnabas transactions --bootstrap-server HOST:PORT abort "
                        + "--topic TOPIC --partition PARTITION --start-offset OFFSET",
                    "목록에 나온 경우에만 중단하세요. 트랜잭션의 레코드는 영구히 버려집니다: barnabas transactions --bootstrap-server HOST:PORT abort "
                        + "--topic TOPIC --partition PARTITION --start-offset OFFSET"
                )
            ),
            [Procedures.SkippedRecords] = new(
                RemedyAction.ClearLost,
                ("Correct the cause with Edit, and then stop the connector.", "커넥터를 편집해 원인을 해결한 뒤 중지하세요."),
                (
                    "Reset the connector's consumer group to Earliest, and resume the connector. The sink receives all retained records again, so a "
                        + "destination that appends gets duplicates. If that is not acceptable, correct the destination by hand.",
                    "커넥터의 컨슈머 그룹을 첫 레코드로 재설정하고 커넥터를 재개하세요. 보존된 모든 레코드가 다시 전달되므로 추가만 하는 대상 시스템에는 중복이 생깁니다. "
                        + "중복을 허용할 수 없으면 대상 시스템을 직접 수정하세요."
                ),
                (
                    "A storage sink, such as S3, ignores that reset. Only if the topic still has all their records, delete the files after the first skipped "
                        + "offset, and set the connector's offset to their start with PATCH /connectors/NAME/offsets on the worker.",
                    "S3 같은 스토리지 싱크에는 이 재설정이 적용되지 않습니다. 토픽에 해당 레코드가 모두 남아 있을 때만, 처음 건너뛴 오프셋 이후의 파일을 삭제하고 "
                        + "워커의 PATCH /connectors/NAME/offsets로 오프셋을 그 파일들의 시작 위치로 설정하세요."
                ),
                ClearLost
            ),
            [Procedures.LostRecords] = new(RemedyAction.ClearLost, ClearLost),
        };
}
