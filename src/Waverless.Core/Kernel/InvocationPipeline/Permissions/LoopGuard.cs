using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Permissions;

/// <summary>Keeps sandboxed code from running without end by starting functions of its own app.</summary>
/// <remarks>
/// A loop may neither branch nor wait, because a delay resets the depth of its cascade. Calls need no check:
/// they run one at a time and share their caller's deadline.
/// </remarks>
/// <param name="call">The invocation.</param>
/// <param name="host">The host of the invocation.</param>
/// <param name="mayLoop">The rule of <c>AllowLoops</c>. Null if the app is not a script.</param>
/// <param name="events">Number of events, each of which can continue a loop once.</param>
internal sealed class LoopGuard(
    Invocation call,
    IInvocationHost host,
    Func<string, bool>? mayLoop,
    int events = 1
)
{
    /// <summary>Depth of a cascade from which each invocation can start only one more of its app.</summary>
    internal const int FanOutDepthMax = 8;

    /// <summary>Depth of a cascade at which an invocation can no longer start functions of its app.</summary>
    internal const int LoopDepthMax = 100;

    private int _continued;
    private int _hops;

    private Invocation Call => call;

    private bool MayLoop =>
        Call.App?.Manifest.Confinement is { HasLoops: true }
        || mayLoop?.Invoke(Call.Address.App) == true;

    private ImmutableArray<FunctionManifest> Functions => Call.App?.Manifest.Functions ?? [];

    private bool IsCalledByOwnApp => Call.CalledBy.App == Call.Address.App;

    /// <summary>The app's function that an event has started. Null if there is none.</summary>
    /// <remarks>Empty if that function is unknown, because a caller runs on another node.</remarks>
    private string? Origin
    {
        get
        {
            var root = Call;
            while (root.Parent is { } parent && parent.Address.App == Call.Address.App)
            {
                root = parent;
            }

            if (root.IsEventTriggered)
            {
                return root.Address.Function;
            }

            return root.CalledBy.App == Call.Address.App && root.Inherited.FollowsEvent ? "" : null;
        }
    }

    /// <summary>Counts the invocation in its chain of events, also across delays and other apps.</summary>
    public void CountHop()
    {
        if (
            host is not InvocationHost { Run: var run }
            || !(Call.IsEventTriggered || (run.Context.FollowsEvent && !IsCalledByOwnApp))
        )
        {
            return;
        }

        _hops = byte.TryParse(Call.CurrentBaggage[BaggageTag.Hops], out var hops) ? hops : 0;
        if (MayLoop)
        {
            return;
        }

        if (_hops > LoopDepthMax)
        {
            Refuse($"continues a chain of {_hops} events");
        }

        run.Hops = (byte)(_hops + 1);
    }

    public void CheckBatch(KvBatch batch)
    {
        var app = Call.Address.App;
        foreach (var message in batch.Messages)
        {
            var target = message.Resolve(app);
            var isDelayed = message.Options.IsDeferred;
            CheckMessage(target, isDelayed);
            foreach (var next in message.Tag?.Followers ?? [])
            {
                CheckMessage((message with { Target = next }).Resolve(app), isDelayed);
            }
        }

        foreach (var change in batch.Records ?? [])
        {
            if (change.Starts is { } later)
            {
                CheckLater(new(app, later.Function), change.Kind, later.Repeats);
            }
        }

        for (var reader = batch.Commit.Read(); reader.TryRead(out var operation); )
        {
            if (operation.ChangesData)
            {
                var expires = operation.Tag is CommitTag.PutFor or CommitTag.PutUntil;
                CheckWrite(
                    operation.Key,
                    isDelete: !expires && operation.Tag != CommitTag.Put,
                    expires
                );
            }
        }
    }

    public void CheckLater(FunctionAddress target, string kind, bool repeats)
    {
        if (repeats)
        {
            Refuse($"sets a repeating {kind}");
        }

        CheckMessage(target, isDelayed: true);
    }

    public void CheckMessage(FunctionAddress target, bool isDelayed)
    {
        if (target.App == Call.Address.App && Origin is { } origin)
        {
            // Every function can call this one, so the manifest cannot rule out a loop.
            Check(IsCalledByOwnApp || Reaches(target.Function, origin, []), isDelayed);
        }
        else if (_hops >= FanOutDepthMax && Returns(target, []))
        {
            Check(isLoop: false, isDelayed);
        }
    }

    public void CheckWrite(ReadOnlySpan<byte> key, bool isDelete, bool expires)
    {
        if (Origin is not { } origin)
        {
            return;
        }

        var starts = false;
        var isLoop = false;
        var isDelayed = false;
        foreach (var function in Functions)
        {
            foreach (var trigger in function.Triggers)
            {
                var isNow = isDelete == (trigger.Kind == KeyTriggerKind.Delete);
                if (
                    (isNow || expires)
                    && trigger.Pattern.App is null
                    && trigger.Pattern.Matches(key)
                )
                {
                    var returns = origin.Length == 0 || Reaches(function.Name, origin, []);
                    starts = true;
                    isLoop = isLoop || returns;
                    isDelayed = isDelayed || (returns && !isNow);
                }
            }
        }

        if (starts)
        {
            Check(isLoop, isDelayed);
        }
    }

    /// <summary>Throws unless the host allows the app to loop.</summary>
    private void Refuse(string action)
    {
        if (!MayLoop)
        {
            throw new InvocationRefusedException(
                InvocationStatus.PermissionDenied,
                $"'{Call.Address}' {action}, so it could run without end. The host must allow that with "
                    + (mayLoop is null ? "allow.Loops()." : "AllowLoops.")
            );
        }
    }

    private void Check(bool isLoop, bool isDelayed)
    {
        var depth = Math.Max(Call.Cascade.Depth, _hops);
        if (!isLoop && depth < FanOutDepthMax)
        {
            return;
        }

        if (depth >= LoopDepthMax)
        {
            Refuse($"continues a chain of {depth} events");
        }
        else if (isLoop && isDelayed)
        {
            Refuse("starts itself again after a delay");
        }
        else if (IsCalledByOwnApp)
        {
            Refuse("starts its app again on behalf of an event's function");
        }
        else if (_continued >= events)
        {
            Refuse("starts its app again more than once for one event");
        }

        _continued++;
    }

    private bool Reaches(string from, string to, HashSet<string> seen) =>
        from == to
        || (
            seen.Add(from)
            && Functions
                .Where(function => function.Name == from)
                .SelectMany(function => function.Sends)
                .Any(next => next.App == Call.Address.App && Reaches(next.Function, to, seen))
        );

    /// <summary>Returns whether the messages of a function in any app can start this function.</summary>
    private bool Returns(FunctionAddress from, HashSet<FunctionAddress> seen) =>
        from == Call.Address
        || (
            seen.Add(from)
            && host is INodeHost node
            && node.Catalog.TryFind(from.App, from.Function, out var function)
            && function.Manifest.Sends.Any(next => Returns(next, seen))
        );
}
