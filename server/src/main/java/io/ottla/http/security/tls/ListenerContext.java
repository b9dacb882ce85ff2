package io.ottla.http.security.tls;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.security.KeyManagementException;
import java.security.SecureRandom;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A context whose sockets have these parameters. Helidon does not hand its own settings on to the
 * blocking sockets of a listener, so an old protocol would be spoken. Immutable.
 */
final class ListenerContext extends SSLContext {
  ListenerContext(SSLContext of, SSLParameters parameters, Handshakes handshakes) {
    super(new Spi(of, parameters, handshakes), of.getProvider(), of.getProtocol());
  }

  private static final class Spi extends SSLContextSpi {
    private final SSLContext of;
    private final SSLParameters parameters;
    private final Handshakes handshakes;

    Spi(SSLContext of, SSLParameters parameters, Handshakes handshakes) {
      this.of = of;
      this.parameters = parameters;
      this.handshakes = handshakes;
    }

    @Override
    protected void engineInit(
        KeyManager @Nullable [] keys,
        TrustManager @Nullable [] trust,
        @Nullable SecureRandom random)
        throws KeyManagementException {
      throw new KeyManagementException("this context is ready");
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
      return new TlsSocketFactory(of.getSocketFactory(), parameters, handshakes);
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
      return of.getServerSocketFactory();
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
      SSLEngine engine = of.createSSLEngine();
      engine.setSSLParameters(parameters);
      return engine;
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String host, int port) {
      SSLEngine engine = of.createSSLEngine(host, port);
      engine.setSSLParameters(parameters);
      return engine;
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
      return of.getServerSessionContext();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
      return of.getClientSessionContext();
    }

    @Override
    protected SSLParameters engineGetDefaultSSLParameters() {
      return parameters;
    }

    @Override
    protected SSLParameters engineGetSupportedSSLParameters() {
      return parameters;
    }
  }

  /** Puts TLS on sockets that a listener has accepted; connects to nobody. */
  private static final class TlsSocketFactory extends SSLSocketFactory {
    private final SSLSocketFactory of;
    private final SSLParameters parameters;
    private final Handshakes handshakes;

    TlsSocketFactory(SSLSocketFactory of, SSLParameters parameters, Handshakes handshakes) {
      this.of = of;
      this.parameters = parameters;
      this.handshakes = handshakes;
    }

    private Socket prepared(Socket socket) {
      ((SSLSocket) socket).setSSLParameters(parameters);
      return socket;
    }

    @Override
    public Socket createSocket(Socket accepted, String host, int port, boolean autoClose)
        throws IOException {
      handshakes.begin(accepted);
      return prepared(of.createSocket(accepted, host, port, autoClose));
    }

    /**
     * Called by Helidon on the thread of the connection, of which nothing is consumed yet. The
     * handshake follows on this thread.
     */
    @Override
    public Socket createSocket(Socket accepted, @Nullable InputStream consumed, boolean autoClose)
        throws IOException {
      handshakes.begin(accepted);
      return prepared(of.createSocket(accepted, PlainHttp.refuseOn(accepted), autoClose));
    }

    @Override
    public String[] getDefaultCipherSuites() {
      return of.getDefaultCipherSuites();
    }

    @Override
    public String[] getSupportedCipherSuites() {
      return of.getSupportedCipherSuites();
    }

    private static UnsupportedOperationException connectsToNobody() {
      return new UnsupportedOperationException("a listener connects to nobody");
    }

    @Override
    public Socket createSocket(String host, int port) {
      throw connectsToNobody();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress from, int fromPort) {
      throw connectsToNobody();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
      throw connectsToNobody();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress from, int fromPort) {
      throw connectsToNobody();
    }
  }
}
