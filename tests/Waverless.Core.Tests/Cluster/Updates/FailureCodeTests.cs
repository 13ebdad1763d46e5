using System.Runtime.CompilerServices;
using Google.Protobuf;
using Waverless.Apps;
using Waverless.Cluster.Calls;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Routing;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Cluster.Updates;

/// <summary>Codes decide retries and statuses. The literal texts are those of the releases.</summary>
public sealed class FailureCodeTests
{
    private const string Fenced =
        "App 'shop' is being repartitioned, or is not deployed on this host. Nothing was written; try again.";
    private const string OverQuota =
        "Backlog quota reached: 'shop/buy' is paused with 9 events, and the limit is 9. "
        + "Resume the function, or raise Waverless:BacklogMax.";
    private const string Stopping = "The node is stopping; 'shop/buy' was not started.";

    private static readonly FunctionAddress Buy = new("shop", "buy");

    [Fact]
    public void Between_current_nodes_only_the_code_decides()
    {
        var stopping = CallRejection.Stopping(Buy) with { Error = "Bye." };
        Assert.Equal(FailureCode.Stopping, OfCall(stopping));
        Assert.Equal(FailureCode.None, OfCall(CallRejection.Stopping(new("shop", "pay"))));
        Assert.Equal(FailureCode.None, OfCall(InvocationResult.Fail(stopping.Status, Stopping)));

        var fenced = PartitionFence.Rejection("shop") with { Reason = "Moved." };
        Assert.Equal(FailureCode.Repartitioned, OfCommit(fenced));
        Assert.Equal(
            FailureCode.None,
            OfCommit(CommitResult.Rejected(CommitRejection.Overloaded, OverQuota))
        );

        var read = PartitionCodec.Failure(
            new StorageException(StorageError.Unavailable, "Moved.") { Code = fenced.Code }
        );
        Assert.Equal(FailureCode.Repartitioned, PartitionCodec.Failure(read).Code);

        static FailureCode OfCall(InvocationResult result) =>
            CallCodec
                .Decode(
                    CallReply.Parser.ParseFrom(CallCodec.Encode(result, Buy).ToByteArray()),
                    default,
                    Buy
                )
                .Code;

        static FailureCode OfCommit(CommitResult result) =>
            PartitionCodec
                .Result(CommitReply.Parser.ParseFrom(PartitionCodec.Reply(result).ToByteArray()))
                .Code;
    }

    [Fact]
    public void Only_the_first_word_of_a_stored_error_is_decoded()
    {
        Assert.True(
            ErrorTexts.IsDepthExceeded("DepthExceeded: the cascade is deeper than 10,000 events.")
        );
        Assert.True(ErrorTexts.IsBadPayload("BadPayload: The input of 'shop/buy' is not valid."));
        Assert.False(ErrorTexts.IsDepthExceeded("Failed: DepthExceeded"));
        Assert.False(ErrorTexts.IsBadPayload("Failed: BadPayload: x"));
    }

    [Fact]
    public void An_error_that_a_decorator_copies_or_wraps_keeps_its_code()
    {
        var result = PartitionFence.Rejection("shop");
        var read = PartitionCodec.Failure(
            new StorageFailure
            {
                Error = (uint)StorageError.Unavailable,
                Message = Fenced,
                Code = (uint)result.Code,
            }
        );

        var call = CallCodec.Decode(
            new CallReply
            {
                Status = (uint)InvocationStatus.Unavailable,
                Error = Fenced,
                Code = (uint)result.Code,
            },
            default,
            Buy
        );

        FailureCode[] codes =
        [
            new InvocationRefusedException(call.Status, call.Error!).Code,
            ErrorTexts.OfRuntime(InvocationResult.Fail(call.Status, $"line 3: {Fenced}")).Code,
            (result with { Reason = "Mine." }).Code,
            CommitResult.Rejected(result.Rejection, result.Reason!).Code,
            new StorageException(read.Error, "Mine.", read).Code,
            new StorageException(read.Error, read.Message).Code,
            InvocationResult
                .Fail(InvocationStatus.Unavailable, read.Message)
                .WithFunction(Buy)
                .Code,
        ];

        Assert.All(codes, code => Assert.Equal(FailureCode.Repartitioned, code));
    }

    [Fact]
    public void An_error_that_a_decorator_of_the_engine_has_prefixed_keeps_its_code()
    {
        const string Text = "audit: " + Fenced;
        Assert.Equal(
            FailureCode.Repartitioned,
            new StorageException(StorageError.Unavailable, Text).Code
        );
        Assert.Equal(
            FailureCode.Repartitioned,
            CommitResult.Rejected(CommitRejection.Unavailable, Text).Code
        );
    }

    [Fact]
    public void An_equal_text_of_a_user_decides_nothing()
    {
        Assert.Equal(FailureCode.None, new StorageException(StorageError.Failed, Fenced).Code);
        Assert.Equal(
            FailureCode.None,
            InvocationResult.Fail(InvocationStatus.Unavailable, Fenced).Code
        );
        Assert.Equal(
            InvocationStatus.Overloaded,
            CommitFailures.StatusOf(CommitResult.Rejected(CommitRejection.Overloaded, OverQuota))
        );
    }

    [Fact]
    public void Codes_do_not_enlarge_the_results()
    {
        Assert.Equal(Unsafe.SizeOf<Revision>() + 24, Unsafe.SizeOf<CommitResult>());
        Assert.Equal(Unsafe.SizeOf<CascadeReport?>() + 48, Unsafe.SizeOf<InvocationResult>());
    }
}
