using Waverless.Events;

namespace Waverless.Invocations;

/// <summary>Decides the tenant of the code that starts work.</summary>
internal interface ITenantSource
{
    /// <summary>Returns the standard spelling of a tenant that code has selected. Keeps null.</summary>
    /// <exception cref="ArgumentException">The tenant is not valid.</exception>
    string? Normalize(string? selected);

    /// <summary>Returns the context of a call from host code, which can name a user.</summary>
    /// <exception cref="InvocationRefusedException">The sender must not make the call.</exception>
    WorkContext ForCall(in WorkContext sender, InvocationRequest request);
}
