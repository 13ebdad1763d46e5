using Waverless.Cluster.Messages.Wire;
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

    public static CommitReply Reply(in CommitResult result)
    {
        var reply = new CommitReply
        {
            Status = (uint)result.Status,
            Revision = Revision(result.Revision),
            FailedCondition = result.FailedCondition,
            Rejection = (uint)result.Rejection,
            Reason = result.Reason ?? "",
        };
        if (result.Reason is not null || result.Code == FailureCode.Undelivered)
        {
            reply.Code = (uint)result.Code;
        }

        return reply;
    }

    public static CommitResult Result(CommitReply reply)
    {
        var code = (FailureCode)reply.Code;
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
        new()
        {
            Error = (uint)failure.Error,
            Message = failure.Message,
            Code = (uint)failure.Code,
        };

    public static StorageException Failure(StorageFailure failure)
    {
        var error = (StorageError)failure.Error;
        var code = (FailureCode)failure.Code;
        return new(error, CopiedErrors.Track(failure.Message, code)) { Code = code };
    }

    public static InvocationRefusedException Failure(LockReply reply)
    {
        var status = (InvocationStatus)reply.Status;
        var code = (FailureCode)reply.Code;
        return new(status, CopiedErrors.Track(reply.Message, code)) { Code = code };
    }
}
