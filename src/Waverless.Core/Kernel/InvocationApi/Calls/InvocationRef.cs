namespace Waverless.Invocations;

/// <summary>Identifies an invocation in the whole cluster.</summary>
/// <param name="BootId">Boot id of the node that runs the invocation.</param>
/// <param name="Id">Id of the invocation on that node.</param>
/// <param name="Function">Address of the function, for error messages.</param>
internal readonly record struct InvocationRef(ulong BootId, ulong Id, string Function)
{
    // The database knows the ids of an invocation, but not its function.
    public bool Equals(InvocationRef other) => (BootId, Id) == (other.BootId, other.Id);

    public override int GetHashCode() => HashCode.Combine(BootId, Id);
}
