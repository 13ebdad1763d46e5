using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.DependencyInjection;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Waverless.Connectors.RabbitMq;

public sealed class CertificateTests
{
    [Theory]
    [InlineData("localhost", false, "AMQP")]
    [InlineData("other.test", false, "")]
    [InlineData("other.test", true, "")]
    public async Task The_client_speaks_only_to_a_certificate_with_the_brokers_name(
        string name,
        bool isReplaced,
        string heard
    )
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var address = $"amqps://localhost:{((IPEndPoint)listener.LocalEndpoint).Port}";
        ConnectionFactory? factory = null;
        new ServiceCollection().AddWaverless(waverless =>
            waverless.AddRabbitMq(
                address,
                rabbit =>
                {
                    factory = rabbit.Connection;
                    if (isReplaced)
                    {
                        factory.Uri = new($"{address}/other");
                    }

                    factory.Ssl.AcceptablePolicyErrors |=
                        SslPolicyErrors.RemoteCertificateChainErrors;
                }
            )
        );
        var hearing = HearAsync(listener, name);

        await Assert.ThrowsAsync<BrokerUnreachableException>(() =>
            factory!.CreateConnectionAsync()
        );

        Assert.Equal(heard, await hearing);
    }

    private static async Task<string> HearAsync(TcpListener listener, string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var created = new CertificateRequest(
            $"CN={name}",
            key,
            HashAlgorithmName.SHA256
        ).CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UtcNow.AddDays(1));
        using var certificate = X509CertificateLoader.LoadPkcs12(
            created.Export(X509ContentType.Pkcs12),
            null
        );
        using var client = await listener.AcceptTcpClientAsync();
        await using var tls = new SslStream(client.GetStream());
        var first = new byte[4];
        var failure = await Record.ExceptionAsync(async () =>
        {
            await tls.AuthenticateAsServerAsync(certificate);
            await tls.ReadExactlyAsync(first);
        });
        return failure is null ? System.Text.Encoding.ASCII.GetString(first) : "";
    }
}
