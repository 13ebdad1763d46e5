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
    private const byte Pop = 0x26;
    private const byte LoadField = 0x7B;
    private const byte StoreField = 0x7D;
    private const byte Leave = 0xDD;
    private const byte LeaveShort = 0xDE;

    /// <summary>Whether methods have IL. False with native AOT.</summary>
    public static bool IsAvailable => RuntimeFeature.IsDynamicCodeSupported;

    /// <summary>Returns the calling methods, from the innermost to the method that was resumed.</summary>
    public static CodeFrame[] Capture() =>
        [
            .. (IsAvailable ? new StackTrace().GetFrames() : [])
                .Select(frame => new CodeFrame(frame.GetMethod()!, frame.GetILOffset()))
                .TakeWhile(frame =>
                    frame.Type != typeof(ExecutionContext)
                    && frame.Type != typeof(TurnScheduler)
                    && !typeof(Task).IsAssignableFrom(frame.Type?.BaseType)
                )
                .Where(frame =>
                    typeof(IAsyncStateMachine).IsAssignableFrom(frame.Type)
                    && frame.Type.Assembly != typeof(CodeFrame).Assembly
                ),
        ];

    public Type? Type => Method?.DeclaringType;

    /// <summary>Returns whether the position is in a <c>finally</c> block.</summary>
    /// <remarks>
    /// A block that awaits becomes <c>catch (object e) { field = e; } block; if (field != null) throw</c>.
    /// </remarks>
    public bool IsInFinally()
    {
        var body = Method.GetMethodBody();
        var il = body?.GetILAsByteArray();
        foreach (var clause in body?.ExceptionHandlingClauses ?? [])
        {
            var handler = il.AsSpan(clause.HandlerOffset, clause.HandlerLength);
            var end = clause.HandlerOffset + clause.HandlerLength;
            if (
                clause.Flags == ExceptionHandlingClauseOptions.Finally
                && clause.HandlerOffset <= Offset
                && Offset < end
            )
            {
                return true;
            }

            var store = handler[0] == StoreLocalShort ? 5 : 3;
            if (
                end <= Offset
                && handler.Length > store
                && handler[store..]
                    is [StoreField, var a, var b, var c, var d, Leave or LeaveShort, ..]
                && handler[0] != Pop
                && clause.Flags == ExceptionHandlingClauseOptions.Clause
                && clause.CatchType == typeof(object)
                && Offset - end < il.AsSpan(end).IndexOf([LoadThis, LoadField, a, b, c, d])
            )
            {
                return true;
            }
        }

        return false;
    }

    public override string ToString() => $"{Type?.Name}:{Method.MetadataToken}:{Offset} ";
}
