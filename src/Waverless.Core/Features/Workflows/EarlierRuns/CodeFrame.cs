using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Waverless.Workflows;

/// <summary>A position in an asynchronous method of a workflow.</summary>
/// <remarks>
/// No trial can tell <c>catch { } finally { step }</c> from <c>catch { } step</c>, but their IL differs.
/// </remarks>
[UnconditionalSuppressMessage(
    "Trimming",
    "IL2026",
    Justification = "Reads only methods that have run."
)]
internal readonly record struct CodeFrame(MethodBase Method, int Offset)
{
    private const byte StoreLocalShort = 0x13;
    private const byte LoadThis = 0x02;
    private const byte StoreFirstLocal = 0x0A;
    private const byte LoadZero = 0x16;
    private const byte LoadByte = 0x1F;
    private const byte LoadNumber = 0x20;
    private const byte Duplicate = 0x25;
    private const byte Pop = 0x26;
    private const byte Call = 0x28;
    private const byte CallVirtual = 0x6F;
    private const byte IsInstance = 0x75;
    private const byte LoadField = 0x7B;
    private const byte StoreField = 0x7D;
    private const byte Leave = 0xDD;
    private const byte LeaveShort = 0xDE;

    /// <summary>Whether methods have IL. False with native AOT.</summary>
    public static bool IsAvailable => RuntimeFeature.IsDynamicCodeSupported;

    /// <summary>Returns the calling methods, from the innermost to the method that was resumed.</summary>
    public static CodeFrame[] Capture() =>
        [
            .. ReadStack()
                .TakeWhile(frame =>
                    frame.Type != typeof(ExecutionContext)
                    && frame.Type != typeof(TurnScheduler)
                    && !typeof(Task).IsAssignableFrom(frame.Type?.BaseType)
                )
                .Where(frame => frame.IsRoot || frame.IsCode),
        ];

    /// <summary>Returns the innermost calling method.</summary>
    public static CodeFrame CaptureFirst() => ReadStack().FirstOrDefault(frame => frame.IsCode);

    /// <summary>Returns the await at which a C# state machine waits. Otherwise null.</summary>
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2075",
        Justification = "Reads only members that have been used."
    )]
    public static CodeFrame? OfSuspended(object machine)
    {
        var type = machine.GetType();
        if (
            type.Assembly == typeof(CodeFrame).Assembly
            || type.GetField("<>1__state")?.GetValue(machine) is not (int state and >= 0)
            || type.GetMethod("MoveNext", BindingFlags.Instance | BindingFlags.NonPublic)
                is not { } method
        )
        {
            return null;
        }

        byte[] number = state switch
        {
            <= 8 => [(byte)(LoadZero + state)],
            <= sbyte.MaxValue => [LoadByte, (byte)state],
            _ => [LoadNumber, .. BitConverter.GetBytes(state)],
        };
        ReadOnlySpan<byte> il = method.GetMethodBody()?.GetILAsByteArray();
        var offset = il.IndexOf([LoadThis, .. number, Duplicate, StoreFirstLocal, StoreField]);
        return offset < 0 ? null : new(method, offset) { IsExact = true };
    }

    /// <summary>Whether the position comes from <see cref="OfSuspended"/>, not from a stack trace.</summary>
    public bool IsExact { get; private init; }

    /// <summary>Distinguishes the calls for which a stack trace shows the same position.</summary>
    public int NativeOffset { get; private init; }

    public Type? Type => Method?.DeclaringType;

    /// <summary>Whether the frame is no code of the workflow, but the start of a branch.</summary>
    public bool IsRoot => Type == typeof(Branches) && Method.Name == nameof(Branches.InBranch);

    /// <summary>Whether the C# compiler has generated the method.</summary>
    public bool IsCSharp => Type?.Name is ['<', ..];

    private bool IsCode =>
        typeof(IAsyncStateMachine).IsAssignableFrom(Type)
        && Type.Assembly != typeof(CodeFrame).Assembly;

    /// <summary>Returns whether the position is in a <c>finally</c> block.</summary>
    public bool IsInFinally() =>
        Count(
            (clause, il, at) =>
                clause.Flags == ExceptionHandlingClauseOptions.Finally
                    ? clause.HandlerOffset <= at && at < EndOf(clause)
                    : EndOf(clause) <= at && at < EndOf(clause) + LengthOfFinally(clause, il)
        ) > 0;

    /// <summary>Returns whether the position is in a <c>try</c> block whose <c>finally</c> awaits.</summary>
    public bool HasFinally() =>
        Count(
            (clause, il, at) =>
                clause.TryOffset <= at
                && at < clause.HandlerOffset
                && LengthOfFinally(clause, il) > 0
        ) > 0;

    /// <summary>Returns whether the next call that can begin a step is in <c>finally</c>.</summary>
    /// <remarks>Optimized code can report the position of the statement before a call.</remarks>
    /// <param name="isWrite">Whether the step is a write, which any call can begin.</param>
    /// <param name="earlier">Positions of the steps that led here, from the newest to the oldest.</param>
    public bool EntersFinally(bool isWrite, IEnumerable<CodeFrame> earlier)
    {
        var frame = this;
        return !IsExact
            && Count(
                (clause, il, at) =>
                    clause.TryOffset <= at
                    && at < EndOf(clause)
                    && LengthOfFinally(clause, il) > 0
                    && !Enumerable
                        .Range(at, EndOf(clause) - at)
                        .Any(index =>
                            frame.FindCallee(il.AsSpan(index)) is { Name: not "GetResult" } callee
                            && (
                                isWrite
                                || callee.Name == "GetAwaiter"
                                || typeof(Task).IsAssignableFrom(callee.ReturnType)
                            )
                        )
                    && earlier.FirstOrDefault(one => one.Type == frame.Type && one.Offset != at)
                        is var last
                    && clause.TryOffset <= last.Offset
                    && last.Offset < at
            ) > 0;
    }

    /// <summary>Like <see cref="HasFinally"/>, for a block without <c>await</c>.</summary>
    public bool HasPlainFinally() =>
        Count(
            (clause, _, at) =>
                clause.Flags == ExceptionHandlingClauseOptions.Finally
                && clause.TryOffset <= at
                && at < clause.HandlerOffset
        ) > 0;

    /// <summary>Returns whether the position can be in <c>catch</c> or a plain <c>finally</c>.</summary>
    /// <remarks>The compiler adds one clause around the whole method.</remarks>
    public bool FollowsTry() =>
        Count((clause, il, at) => clause.TryOffset <= at && LengthOfFinally(clause, il) < 0) > 1;

    /// <summary>Returns whether the position is between a single <c>catch</c> and <c>throw;</c>.</summary>
    /// <remarks>A block that awaits stores its exception, and rethrows <c>field as Exception</c>.</remarks>
    public bool PrecedesRethrow() =>
        FindAll(
                (clause, il, at) =>
                {
                    var start =
                        clause.Flags == ExceptionHandlingClauseOptions.Filter
                            ? clause.FilterOffset
                            : clause.HandlerOffset;
                    return EndOf(clause) <= at
                        && Enumerable
                            .Range(start, EndOf(clause) - start)
                            .Any(index =>
                                il.AsSpan(index) is [StoreField, var a, var b, var c, var d, ..]
                                && il.AsSpan(at).IndexOf([LoadField, a, b, c, d, IsInstance])
                                    is >= 0
                                        and var rethrow
                                && il.AsSpan(at, rethrow).IndexOf([StoreField, a, b, c, d]) < 0
                            );
                }
            )
            .GroupBy(clause => (clause.TryOffset, clause.TryLength))
            .LastOrDefault()
            ?.Count() == 1;

    public bool IsAt(CodeFrame? place) =>
        place is { Method: not null } other
        && Offset == other.Offset
        && Method.HasSameMetadataDefinitionAs(other.Method);

    public override string ToString() => $"{Type?.Name}:{Method.MetadataToken}:{Offset} ";

    private static IEnumerable<CodeFrame> ReadStack() =>
        (IsAvailable ? new StackTrace().GetFrames() : []).Select(frame => new CodeFrame(
            frame.GetMethod()!,
            frame.GetILOffset()
        )
        {
            NativeOffset = frame.GetNativeOffset(),
        });

    private static int EndOf(ExceptionHandlingClause clause) =>
        clause.HandlerOffset + clause.HandlerLength;

    /// <summary>Returns the length of the <c>finally</c> block after a clause. -1 if there is none.</summary>
    /// <remarks>
    /// A block that awaits becomes <c>catch (object e) { field = e; } block; if (field != null) throw</c>.
    /// </remarks>
    private static int LengthOfFinally(ExceptionHandlingClause clause, byte[] il)
    {
        var handler = il.AsSpan(clause.HandlerOffset, clause.HandlerLength);
        var store = handler[0] == StoreLocalShort ? 5 : 3;
        return
            handler.Length > store
            && handler[store..] is [StoreField, var a, var b, var c, var d, Leave or LeaveShort, ..]
            && handler[0] != Pop
            && clause.Flags == ExceptionHandlingClauseOptions.Clause
            && clause.CatchType == typeof(object)
            ? il.AsSpan(EndOf(clause)).IndexOf([LoadThis, LoadField, a, b, c, d])
            : -1;
    }

    private MethodInfo? FindCallee(ReadOnlySpan<byte> il)
    {
        try
        {
            // The last byte of a token names its table: definitions, references or generic instances.
            return il is [Call or CallVirtual, _, _, _, 0x06 or 0x0A or 0x2B, ..]
                ? Method.Module.ResolveMethod(
                    BitConverter.ToInt32(il[1..]),
                    Type!.GetGenericArguments(),
                    null
                ) as MethodInfo
                : null;
        }
        catch (Exception operand) when (operand is not OutOfMemoryException)
        {
            // The bytes belong to other instructions.
            return null;
        }
    }

    private int Count(Func<ExceptionHandlingClause, byte[], int, bool> matches) =>
        FindAll(matches).Count;

    private List<ExceptionHandlingClause> FindAll(
        Func<ExceptionHandlingClause, byte[], int, bool> matches
    )
    {
        var (body, offset) = (Method.GetMethodBody(), Offset);
        return body?.GetILAsByteArray() is { } il
            ? [.. body.ExceptionHandlingClauses.Where(clause => matches(clause, il, offset))]
            : [];
    }
}
