package outbound

import (
	"context"
	"crypto/fips140"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/textproto"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	mail "github.com/wneessen/go-mail"
	"github.com/wneessen/go-mail/smtp"

	"muster/internal/input"
)

// deliver sends a mail over a connection of its own.
func (m *Mail) deliver(ctx context.Context, reach Reach, out *mail.Msg) error {
	login, err := m.login(ctx, reach)
	if err == nil {
		err = m.converse(ctx, reach.dial, login, out)
	}
	return err
}

// quitTime bounds QUIT after the server has answered the letter.
const quitTime = 5 * time.Second

// converse brings a mail to the server over a connection that dial makes.
func (m *Mail) converse(ctx context.Context, dial mail.DialContextFunc, login loginWay, out *mail.Msg) error {
	connected, hangUp := context.WithCancel(ctx)
	defer hangUp()
	options := append(m.security(connected, dial), mail.WithPort(m.Port), mail.WithTimeout(sendTimeout), mail.WithoutNoop(), mail.WithoutRset(), mail.WithHELO(m.helo()))
	client, err := mail.NewClient(m.Host, options...)
	if err != nil {
		return err
	}
	server, err := client.DialToSMTPClientWithContext(connected)
	if err == nil {
		if err = logIn(server, login); err == nil {
			err = client.SendWithSMTPClient(server, out)
		}
		time.AfterFunc(quitTime, hangUp)
		_ = client.CloseWithSMTPClient(server)
	}
	if err == nil {
		return nil
	}
	if ctx.Err() != nil { // not that the connection was closed
		err = fmt.Errorf("it has not answered in time: %w", ctx.Err())
	} else if o := tlsObstacle(err, m.Host); o != nil {
		err = o
	}
	return fmt.Errorf("mail server %s: %w", net.JoinHostPort(m.Host, strconv.Itoa(m.Port)), err)
}

// answerTime is the limit for each answer of a mail server. Many scan a letter before they accept it. A client that
// hangs up earlier sends the letter again, and both copies arrive. RFC 5321, section 4.5.3.2, asks for up to 10 minutes.
const answerTime = 10 * time.Minute

// patient is a connection with answerTime for each answer. go-mail would set one limit for all of them.
type patient struct{ net.Conn }

// SetDeadline implements [net.Conn]: the limits are those of Read and Write.
func (patient) SetDeadline(time.Time) error { return nil }

// Read implements [net.Conn].
func (c patient) Read(b []byte) (int, error) {
	_ = c.SetReadDeadline(time.Now().Add(answerTime))
	n, err := c.Conn.Read(b)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		_ = c.Close() // or QUIT would wait as long again
	}
	return n, err
}

// Write implements [net.Conn].
func (c patient) Write(b []byte) (int, error) {
	_ = c.SetWriteDeadline(time.Now().Add(answerTime))
	return c.Conn.Write(b)
}

// security are the options for the connection, which closes when ctx ends, and for TLS.
func (m *Mail) security(ctx context.Context, dial mail.DialContextFunc) []mail.Option {
	trust := m.Trust.config(m.Host)
	connect := func(dialing context.Context, network, address string) (net.Conn, error) {
		raw, err := dial(dialing, network, address)
		if err != nil {
			return nil, err
		}
		context.AfterFunc(ctx, func() { _ = raw.Close() }) // go-mail looks at its context only until it is connected
		if m.TLS != TLS {
			return patient{raw}, nil
		}
		secure := tls.Client(patient{raw}, trust) // go-mail sees that it is there
		return secure, secure.HandshakeContext(dialing)
	}
	policy := mail.TLSMandatory
	switch m.TLS {
	case TLS:
		policy = mail.TLSOpportunistic
	case NoTLS:
		policy = mail.NoTLS
	}
	return []mail.Option{mail.WithTLSConfig(trust), mail.WithDialContextFunc(connect), mail.WithTLSPolicy(policy)}
}

// helo is the name of this machine for the mail server.
func (m *Mail) helo() string {
	machine, _ := os.Hostname() // "": it has none
	domain := ""
	if from, err := addressesIn(m.From); err == nil && len(from) > 0 {
		_, domain, _ = strings.Cut(from[0].Address, "@")
	}
	return heloName(machine, domain)
}

// qualified is a Domain of RFC 5321, section 4.1.2, with a dot, which section 2.3.5 demands.
var qualified = regexp.MustCompile(`^([A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?\.)+[A-Za-z]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?$`)

// heloName is the name of a machine and its domain for EHLO. Many mail servers answer 501 to one that is not qualified.
func heloName(machine, domain string) string {
	machine, domain = input.HostName(machine), input.HostName(domain)
	for _, name := range []string{machine, machine + "." + domain, "muster." + domain, machine + ".localdomain"} {
		if qualified.MatchString(name) && len(name) <= 253 {
			return name
		}
	}
	return "muster.localdomain"
}

// loginWay chooses one of the mechanisms that a server offers. state is nil without TLS.
type loginWay func(offered []string, state *tls.ConnectionState) (smtp.Auth, error)

// login is nil for a server that needs none.
func (m *Mail) login(ctx context.Context, reach Reach) (loginWay, error) {
	switch {
	case m.User == "":
		return nil, nil
	case m.OAuth == (OAuth{}):
		return m.passwordLogin, nil
	}
	token, err := m.OAuth.token(ctx, m.Password, reach)
	return func(offered []string, _ *tls.ConnectionState) (smtp.Auth, error) {
		if !slices.Contains(offered, "XOAUTH2") {
			return nil, noLogin(offered, "XOAUTH2")
		}
		return smtp.XOAuth2Auth(m.User, token), nil
	}, err
}

func logIn(server *smtp.Client, way loginWay) error {
	if way == nil {
		return nil
	}
	_, offered := server.Extension("AUTH")
	state, _ := server.GetTLSConnectionState() // nil without TLS
	login, err := way(strings.Fields(offered), state)
	if err != nil {
		return err
	}
	if err := server.Auth(login); err != nil {
		return fmt.Errorf("login: %w", err)
	}
	return nil
}

// logins are the ways to log in with a password, the best first. NTLM is not among them: servers offer it
// for their own domain, and refuse what comes without one.
var logins = []string{"SCRAM-SHA-256-PLUS", "SCRAM-SHA-256", "SCRAM-SHA-1-PLUS", "SCRAM-SHA-1", "PLAIN", "LOGIN", "CRAM-MD5"}

// fipsLogins are those without SHA-1 and MD5, for GODEBUG=fips140=only.
var fipsLogins = []string{"SCRAM-SHA-256-PLUS", "SCRAM-SHA-256", "PLAIN", "LOGIN"}

// passwordLogin is a [loginWay].
func (m *Mail) passwordLogin(offered []string, state *tls.ConnectionState) (smtp.Auth, error) {
	allowed := logins
	if fips140.Enforced() {
		allowed = fipsLogins
	}
	for _, login := range allowed {
		if !slices.Contains(offered, login) || state == nil && strings.HasSuffix(login, "-PLUS") {
			continue
		}
		switch login {
		case "SCRAM-SHA-256-PLUS":
			return smtp.ScramSHA256PlusAuth(m.User, m.Password, state), nil
		case "SCRAM-SHA-256":
			return smtp.ScramSHA256Auth(m.User, m.Password), nil
		case "SCRAM-SHA-1-PLUS":
			return smtp.ScramSHA1PlusAuth(m.User, m.Password, state), nil
		case "SCRAM-SHA-1":
			return smtp.ScramSHA1Auth(m.User, m.Password), nil
		case "PLAIN":
			return smtp.PlainAuth("", m.User, m.Password, m.Host, false), nil
		case "LOGIN":
			return smtp.LoginAuth(m.User, m.Password, m.Host, false), nil
		}
		return smtp.CRAMMD5Auth(m.User, m.Password), nil
	}
	return nil, noLogin(offered, allowed...)
}

func noLogin(offered []string, known ...string) error {
	if len(offered) == 0 {
		return errors.New("it offers no login: use its port for submissions, often 587, or remove user and password")
	}
	return fmt.Errorf("it offers logins by %s: have it allow one of %s", strings.Join(offered, ", "), strings.Join(known, ", "))
}

// PartlyRefused says that a letter was delivered, but not to everybody.
type PartlyRefused struct{ refusals []error }

// Error implements error.
func (e *PartlyRefused) Error() string {
	return "delivered to the others: " + errors.Join(e.refusals...).Error()
}

// patience is how long a letter waits for a recipient that the server refuses for now, as it
// does with senders that it does not know yet. Then it goes to the others alone.
const patience = 10 * time.Minute

// Send brings a letter to the mail server. That may take long, see answerTime; set a deadline if a
// person waits for it. The error says what the server, or the way there, objected to.
// One refused recipient does not keep the letter from the others: then the error is a
// [*PartlyRefused].
func (m *Mail) Send(ctx context.Context, l *Letter, reach Reach) error {
	whole, err := m.compose(l)
	if err != nil {
		return err
	}
	err = m.deliver(ctx, reach, whole)
	to, _ := whole.GetRecipients()
	refused := (*mail.SendError)(nil)
	if !errors.As(err, &refused) || refused.Reason != mail.ErrSMTPRcptTo || len(to) < 2 || refused.IsTemp() && time.Since(l.Time) < patience {
		return err
	}
	var refusals []error
	for _, recipient := range to {
		single := *l
		single.To = recipient
		one, err := m.compose(&single)
		if err == nil {
			err = m.deliver(ctx, reach, one)
		}
		if err != nil && !Refused(err) {
			return err // all of it goes out again: rather twice to some than never to others
		}
		if err != nil {
			refusals = append(refusals, fmt.Errorf("%s: %w", strings.Trim(recipient, "<>"), err))
		}
	}
	switch len(refusals) {
	case 0:
		return nil
	case len(to):
		// The first error decides whether the letter is tried again: a temporary refusal, if there is one.
		slices.SortStableFunc(refusals, func(a, b error) int { return code(a) - code(b) })
		return errors.Join(refusals...)
	}
	return &PartlyRefused{refusals}
}

// Refused reports whether the server refused this letter, so that others may go. Answers before MAIL FROM, the code 421
// and a missing answer concern the connection instead.
func Refused(err error) bool {
	refused := (*mail.SendError)(nil)
	return errors.As(err, &refused) && refused.ErrorCode() != 0 && refused.ErrorCode() != 421
}

// ofSender matches the enhanced status codes (RFC 3463) for the sender's address, the mail system, its congestion and
// its policy. Servers report a daily limit or a forbidden relay with these, also in the answer to RCPT TO.
var ofSender = regexp.MustCompile(`\b[45]\.(1\.[78]|3\.\d+|4\.5|7\.\d+)\b`)

// ConcernsRecipient reports whether the server objects to a recipient, for now or for good.
func ConcernsRecipient(err error) bool {
	refused, ok := errors.AsType[*mail.SendError](err)
	atRecipient := ok && Refused(err) && refused.Reason == mail.ErrSMTPRcptTo
	return atRecipient && !IsLogin(err) && !ofSender.MatchString(refused.Error())
}

// RecipientRefused reports whether the server will never take mail for a recipient.
func RecipientRefused(err error) bool { return ConcernsRecipient(err) && code(err) >= 500 }

// code is what the server answered, 0 if it did not.
func code(err error) int {
	answer, refused := (*textproto.Error)(nil), (*mail.SendError)(nil)
	switch {
	case errors.As(err, &refused):
		return refused.ErrorCode()
	case errors.As(err, &answer):
		return answer.Code
	}
	return 0
}
