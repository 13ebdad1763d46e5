using Waverless.Flow;

namespace Waverless.Invocations;

/// <summary>
/// Work that holds and awaits resources: an invocation, or a part of one that ends independently.
/// </summary>
internal interface IStrand
{
    /// <summary>Unique in this start of the node. Newer strands have higher numbers.</summary>
    ulong Id { get; }

    Invocation Call { get; }

    /// <summary>The strand of this node that waits for this one to end. Null if there is none.</summary>
    IStrand? Outer { get; }

    /// <summary>Null if the strand holds no named limits.</summary>
    LimitPermit? Permit { get; }
}

/// <summary>A part of an invocation that has its own transaction, and can run beside other parts.</summary>
internal sealed class NestedStrand(Invocation call, ulong id, LimitPermit? permit) : IStrand
{
    public ulong Id => id;

    public Invocation Call => call;

    public IStrand Outer => call;

    public LimitPermit? Permit => permit;

    /// <summary>Whether a wait was ended to resolve a deadlock, so that its failure is a conflict.</summary>
    public bool HasGivenWay { get; set; }
}

internal static class Strands
{
    /// <summary>Returns whether two strands are the same, or the second waits for the first to end.</summary>
    public static bool IsWithin(this IStrand strand, IStrand other) =>
        strand == other || (strand.Outer is { } outer && outer.IsWithin(other));

    /// <summary>Returns a strand, followed by the strands of all nodes that wait for it to end.</summary>
    public static List<InvocationRef> CallChain(this IStrand strand, ulong bootId)
    {
        var chain = new List<InvocationRef>();
        for (var link = strand; link is not null; link = link.Outer)
        {
            chain.Add(new InvocationRef(bootId, link.Id, link.Call.Address.ToString()));
            chain.AddRange((link as Invocation)?.RemoteCaller?.Chain ?? []);
        }

        return chain;
    }
}
