using Waverless.Hosting.Buckets;

namespace Waverless.Storage.Azure;

/// <summary>Classifies the errors of Azure Blob Storage, and names their fixes.</summary>
internal static class AzureAnswers
{
    public static BucketAnswer Of(int status, string? code) =>
        code is "Md5Mismatch"
            ? new(status, code) { IsTransient = true }
            : new(status, code) { Fix = FixOf(status, code) };

    private static string? FixOf(int status, string? code) =>
        (status, code) switch
        {
            (_, "ContainerNotFound" or "ContainerBeingDeleted" or "InvalidResourceName") =>
                "Create the container, or correct its name.",
            (_, "AuthenticationFailed" or "InvalidAuthenticationInfo") =>
                "Give the client valid credentials, and check the clock of this machine.",
            (_, "BlobArchived" or "BlobBeingRehydrated") => "Restore the blob from its archive.",
            (_, "BlobImmutableDueToPolicy" or "BlobImmutableDueToLegalHold") =>
                "Use a container without an immutability policy or a legal hold.",
            (_, "ConditionNotMet" or "BlobNotFound") =>
                "The blob has changed during the read. Do not change a blob while it is in use.",
            (401 or 403, _) =>
                "Check the client's credentials and the account's firewall. Reading needs the "
                    + "role Storage Blob Data Reader. The store of objects needs "
                    + "Storage Blob Data Contributor.",
            _ => null,
        };
}
