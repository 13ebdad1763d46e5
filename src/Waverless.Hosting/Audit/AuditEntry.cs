namespace Waverless.Hosting.Audit;

/// <summary>One request to the management API, as recorded in the audit log.</summary>
/// <param name="Actor">Name of the API key or user that sent the request.</param>
/// <param name="ClientAddress">IP address of the client.</param>
/// <param name="Action">HTTP method and route.</param>
/// <param name="Target">Resource that the request addressed.</param>
/// <param name="Status">HTTP status code of the response.</param>
/// <param name="Tenant">Id of the tenant that the request has named. Null if there is none.</param>
internal sealed record AuditEntry(
    string Actor,
    string ClientAddress,
    string Action,
    string Target,
    int Status,
    string? Tenant = null
);
