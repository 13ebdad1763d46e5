using Waverless.Cluster.Messages.Wire;
using Waverless.Compatibility;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Cluster.Routing;

/// <summary>Converts results and errors of the store to messages, and back.</summary>
internal static class PartitionCodec
{
    public static RevisionRef Revision(in Revision revision) =>
        new()
        {
            Incarnation = revision.Incarnation,
            Partition = revision.Partition,
            Number = revision.Number,
        };

    public static Revision Revision(RevisionRef? wire) =>
        wire is null ? default : new(wire.Incarnation, wire.Partition, wire.Number);

    public static CommitReply Reply(in CommitResult result) =>
        new()
        {
            Status = (uint)result.Status,
            Revision = Revision(result.Revision),
            FailedCondition = result.FailedCondition,
            Rejection = (uint)result.Rejection,
            Reason = result.Reason ?? "",
        };

    public static CommitResult Result(CommitReply reply)
    {
        var code = (CommitRejection)reply.Rejection switch
        {
            CommitRejection.Unavailable => ErrorTexts.OfUnavailable(reply.Reason),
            CommitRejection.Overloaded => ErrorTexts.OfOverloaded(reply.Reason),
            _ => FailureCode.None,
        };
        return new(
            (CommitStatus)reply.Status,
            Revision(reply.Revision),
            reply.FailedCondition,
            (CommitRejection)reply.Rejection,
            reply.Reason.Length == 0 ? null : CopiedErrors.Track(reply.Reason, code)
        )
        {
            Code = code,
        };
    }

    public static StorageFailure Failure(StorageException failure) =>
        new() { Error = (uint)failure.Error, Message = failure.Message };

    public static StorageException Failure(StorageFailure failure)
    {
        var error = (StorageError)failure.Error;
        var code =
            error == StorageError.Unavailable
                ? ErrorTexts.OfUnavailable(failure.Message)
                : FailureCode.None;
        return new(error, CopiedErrors.Track(failure.Message, code)) { Code = code };
    }

    public static InvocationRefusedException Failure(LockReply reply)
    {
        var status = (InvocationStatus)reply.Status;
        var code =
            status == InvocationStatus.Unavailable
                ? ErrorTexts.OfUnavailable(reply.Message)
                : FailureCode.None;
        return new(status, CopiedErrors.Track(reply.Message, code)) { Code = code };
    }
}
