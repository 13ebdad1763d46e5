using Waverless.Wasm.Components.Model;

namespace Waverless.Wasm.Components.Async;

/// <summary>A resource type that a part defines. Its values are the part's numbers.</summary>
internal sealed class DefinedResource(int part) : WitResource("resource")
{
    internal int Part => part;

    /// <summary>Null if the resource has no destructor.</summary>
    internal PartExport? Destructor { get; init; }
}

/// <summary>What the handle of a resource refers to in an asynchronous component.</summary>
/// <param name="value">The host's object, or the number of a <see cref="DefinedResource"/>.</param>
/// <param name="borrower">The task that has borrowed the resource. Null if the handle owns it.</param>
internal sealed class ResourceHandle(object value, GuestTask? borrower = null) : IDisposable
{
    internal object Value => value;

    internal GuestTask? Borrower => borrower;

    /// <summary>Number of unfinished calls that borrow the resource through this handle.</summary>
    internal int Lends { get; set; }

    /// <summary>Implements <c>resource.drop</c>.</summary>
    internal static void Drop(Part part, WitResource type, uint handle)
    {
        if (part.Handles.Get(type, handle) is ResourceHandle { Lends: > 0 })
        {
            throw new AbiException($"handle {handle} is lent to a call that has not ended");
        }

        using var dropped = (ResourceHandle)part.Handles.Remove(type, handle);
        if (dropped.Borrower is { } task)
        {
            task.Borrows--;
        }
        else if (type is DefinedResource { Destructor: { } destructor })
        {
            part.Run.Call(destructor, (uint)dropped.Value);
        }
        else
        {
            type.OnDrop(part.Run.Guest, dropped.Value);
        }
    }

    public void Dispose()
    {
        if (borrower is null)
        {
            (value as IDisposable)?.Dispose();
        }
    }
}
