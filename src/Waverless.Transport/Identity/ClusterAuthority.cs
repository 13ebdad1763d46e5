using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Waverless.Cluster;

namespace Waverless.Transport.Identity;

/// <summary>
/// Certificate authority of a cluster. Nodes accept only peers with a certificate that it signed.
/// Thread-safe.
/// </summary>
internal sealed class ClusterAuthority : IDisposable
{
    /// <summary>
    /// Period by which new certificates are backdated, so that nodes with a slow clock accept them.
    /// </summary>
    public static readonly TimeSpan Backdating = TimeSpan.FromDays(1);

    /// <summary>
    /// Period by which the authority's own certificate is backdated. It is longer than
    /// <see cref="Backdating"/>, because this certificate must become valid before the certificates
    /// that it signs.
    /// </summary>
    private static readonly TimeSpan OwnBackdating = 7 * Backdating;

    private readonly X509Certificate2 _certificate;
    private readonly TimeProvider _time;

    private ClusterAuthority(X509Certificate2 certificate, TimeProvider time)
    {
        _certificate = certificate;
        _time = time;
        Certificate = X509CertificateLoader.LoadCertificate(certificate.RawData);
    }

    /// <summary>Certificate of the authority, without its private key.</summary>
    public X509Certificate2 Certificate { get; }

    /// <summary>Creates a new authority that is valid for ten years.</summary>
    /// <param name="cluster">
    /// Name of the cluster: lower-case letters, digits, <c>-</c> and <c>.</c>.
    /// </param>
    /// <param name="time">Clock for validity periods. Null for the system clock.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static ClusterAuthority Create(string cluster, TimeProvider? time = null)
    {
        ClusterName.Check(cluster);
        time ??= TimeProvider.System;
        using var key = NodeKeys.Create();
        var request = new CertificateRequest(
            new X500DistinguishedName($"CN=waverless {cluster}"),
            key,
            HashAlgorithmName.SHA256
        );
        request.CertificateExtensions.Add(
            X509BasicConstraintsExtension.CreateForCertificateAuthority(0)
        );
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(
                X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign,
                critical: true
            )
        );
        request.CertificateExtensions.Add(
            new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false)
        );
        var now = time.GetUtcNow();
        using var made = request.CreateSelfSigned(now - OwnBackdating, now.AddYears(10));
        return new ClusterAuthority(NodeKeys.Reload(made), time);
    }

    /// <summary>Loads an authority from the text that <see cref="ExportPem"/> returned.</summary>
    /// <param name="pem">Certificate and private key in PEM format.</param>
    /// <param name="time">Clock for validity periods. Null for the system clock.</param>
    /// <exception cref="CryptographicException">
    /// The text contains no matching certificate and key.
    /// </exception>
    public static ClusterAuthority FromPem(string pem, TimeProvider? time = null)
    {
        using var loaded = X509Certificate2.CreateFromPem(pem, pem);
        return new ClusterAuthority(NodeKeys.Reload(loaded), time ?? TimeProvider.System);
    }

    /// <summary>
    /// Returns the certificate and private key in PEM format. Keep the text secret, because it
    /// is sufficient to issue certificates for new nodes.
    /// </summary>
    public string ExportPem()
    {
        using var key = _certificate.GetECDsaPrivateKey()!;
        return $"{_certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
    }

    /// <summary>Issues a certificate with a new private key for a node.</summary>
    /// <param name="cluster">Name of the cluster.</param>
    /// <param name="node">Id of the node.</param>
    /// <param name="validity">Validity period of the certificate. Null for one year.</param>
    public NodeIdentity Issue(string cluster, NodeId node, TimeSpan? validity = null)
    {
        using var key = NodeKeys.Create();
        using var signed = Sign(cluster, node, new PublicKey(key), validity);
        return new NodeIdentity(NodeKeys.Attach(signed.RawData, key), Certificate);
    }

    /// <summary>Issues a certificate for an existing public key of a node.</summary>
    internal X509Certificate2 Sign(
        string cluster,
        NodeId node,
        PublicKey key,
        TimeSpan? validity = null
    )
    {
        ClusterName.Check(cluster);
        ArgumentOutOfRangeException.ThrowIfZero(node.Value);
        var request = new CertificateRequest(
            new X500DistinguishedName($"CN=waverless {cluster} node {node}"),
            key,
            HashAlgorithmName.SHA256
        );
        var names = new SubjectAlternativeNameBuilder();
        names.AddUri(new NodeUri(cluster, node).ToUri());
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(false, false, 0, critical: true)
        );
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true)
        );
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension(
                [new Oid("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2")],
                critical: false
            )
        );
        var now = _time.GetUtcNow();
        var until = now + (validity ?? TimeSpan.FromDays(365));
        var from = now - Backdating < until ? now - Backdating : until - Backdating;
        return request.Create(
            _certificate,
            from < _certificate.NotBefore ? _certificate.NotBefore : from,
            until < _certificate.NotAfter ? until : _certificate.NotAfter,
            RandomNumberGenerator.GetBytes(16)
        );
    }

    /// <inheritdoc/>
    public void Dispose() => _certificate.Dispose();
}
